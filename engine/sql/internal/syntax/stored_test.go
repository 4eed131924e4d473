package syntax

import (
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/sqlc-dev/oliphant/ast"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"tornpage/engine/sql/internal/pgerr"
	"tornpage/internal/testtier"
)

// grammar has the forms of an expression (<e>), a query (<q>) and a FROM item (<f>). The
// first string of each lists the forms that end the recursion. Semicolons separate forms.
var grammar = map[string][2]string{
	"<e>": {`a; t."B"; 1; (-1); 1.5; (-1.5); 'it''s'; E'\\'; NULL; true; current_date; "select"; "F"(); 'x'::"T"; '1'::char(2); date 'x'`,
		`(<e> OR <e>); (<e> AND <e>); (NOT <e>); (<e> IS NULL); (<e> IS NOT NULL); (<e> IS TRUE); (<e> IS NOT UNKNOWN);
		(<e> IS DISTINCT FROM <e>); (<e> IS NOT DISTINCT FROM <e>); (<e> IS NOT NORMALIZED); (<e> = <e>); (<e> < <e>); (<e> <> <e>);
		(<e> BETWEEN <e> AND <e>); (<e> NOT BETWEEN SYMMETRIC <e> AND <e>); (<e> IN (1, <e>)); (<e> NOT IN (<e>, 2));
		(<e> LIKE <e>); (<e> NOT ILIKE <e>); (<e> LIKE <e> ESCAPE <e>); (<e> SIMILAR TO <e> ESCAPE <e>); ((<e>, 1) OVERLAPS (2, <e>));
		(<e> = ANY (ARRAY[<e>])); (<e> LIKE ALL (f(<e>))); (<e> IN (<q>)); (<e> NOT IN (<q>)); (<e> < ALL (<q>)); (EXISTS (<q>)); (<q>);
		(<e> || <e>); (<e> ~ <e>); (<e> OPERATOR(pg_catalog.+) <e>); (<e> + <e>); (<e> - <e>); (<e> * <e>); (<e> / <e>); (<e> % <e>); (<e> ^ <e>);
		(- <e>); (+ <e>); (~ <e>); (<e> AT TIME ZONE <e>); (<e> COLLATE "C"); (<e>::int); CAST(<e> AS timestamp(0) with time zone);
		f(<e>, <e>); nullif(<e>, <e>); coalesce(<e>, <e>); greatest(<e>, <e>); count(DISTINCT <e>) FILTER (WHERE <e>); (<e>, <e>);
		position(<e> IN <e>); substring(<e> FROM <e> FOR <e>); trim(LEADING <e> FROM <e>); extract(year FROM <e>);
		CASE <e> WHEN <e> THEN <e> END; CASE WHEN <e> THEN <e> ELSE <e> END`},
	"<q>": {`SELECT 1; VALUES (1); SELECT "T".* FROM t LIMIT ALL`,
		`SELECT <e> AS "X" FROM <f>, <f>; SELECT DISTINCT 1 FROM <f> WHERE <e>; SELECT DISTINCT ON (<e>) 1 GROUP BY <e> HAVING <e>; VALUES (<e>), (<e>);
		SELECT 1 ORDER BY <e> DESC NULLS LAST; SELECT 1 LIMIT <e>; SELECT 1 OFFSET <e>; SELECT FROM <f> FOR UPDATE; WITH "W" ("A") AS (<q>) SELECT 1;
		(<q>) UNION (<q>); (<q>) UNION ALL (<q>) ORDER BY 1 LIMIT 1; (<q>) INTERSECT (<q>); (<q>) EXCEPT (<q>)`},
	"<f>": {`t; "S".t AS "U" ("A"); f(1) AS g`,
		`(<f> JOIN <f> ON <e>); (<f> LEFT JOIN <f> USING ("A")); (<f> CROSS JOIN <f>); (<f> FULL JOIN <f> ON <e>) AS "J"; (<q>) AS s`},
}

func init() { testtier.Rapid(30) }

var placeholder = regexp.MustCompile(`<[eqf]>`)

func drawSQL(t *rapid.T, form string, depth int) string {
	return placeholder.ReplaceAllStringFunc(form, func(symbol string) string {
		forms := grammar[symbol][min(rapid.IntRange(0, 4).Draw(t, "recurse"), depth, 1)]
		return drawSQL(t, strings.TrimSpace(rapid.SampledFrom(strings.Split(forms, ";")).Draw(t, symbol)), max(depth-1, 0))
	})
}

func parseWithoutLocations(t require.TestingT, text string) *ast.Node {
	statement, err := ParseOne(text)
	require.NoError(t, err, text)
	Walk(statement, func(n Message) {
		for _, name := range []string{"Location", "ListStart", "ListEnd", "RexprListStart", "RexprListEnd"} {
			if location := reflect.ValueOf(n).Elem().FieldByName(name); location.IsValid() {
				location.SetInt(0)
			}
		}
	})
	return statement
}

func requireRoundTrip(t require.TestingT, text string) {
	statement := parseWithoutLocations(t, text)
	stored, err := FormatStored(statement)
	require.NoError(t, err, "%s\nwas stored as\n%s", text, stored)
	require.True(t, proto.Equal(statement, parseWithoutLocations(t, stored)), "%s\nwas stored as\n%s", text, stored)
}

// TestStoredOperandsKeepTheirMeaning puts every form into every position of every other form.
func TestStoredOperandsKeepTheirMeaning(t *testing.T) {
	testtier.FullOnly(t)
	fill := strings.NewReplacer("<e>", "a", "<q>", "SELECT 1", "<f>", "t")
	for symbol, prefix := range map[string]string{"<e>": "SELECT ", "<q>": "", "<f>": "SELECT FROM "} {
		for outer := range strings.SplitSeq(grammar[symbol][1], ";") {
			for _, at := range placeholder.FindAllStringIndex(outer, -1) {
				forms := grammar[outer[at[0]:at[1]]]
				for inner := range strings.SplitSeq(forms[0]+";"+forms[1], ";") {
					requireRoundTrip(t, fill.Replace(prefix+outer[:at[0]]+inner+outer[at[1]:]))
				}
			}
		}
	}
}

func TestStoredQueriesRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { requireRoundTrip(t, drawSQL(t, "SELECT <e> FROM <f> WHERE <e> UNION (<q>)", 4)) })
}

func TestStoredTextStaysWithinParserLimits(t *testing.T) {
	requireRoundTrip(t, "SELECT a"+strings.Repeat(" + a - 1", maxDepth)+", a"+strings.Repeat(" || a", 2*maxDepth))
	_, err := FormatStored(parseWithoutLocations(t, "SELECT a"+strings.Repeat(" ^ a", 2*maxDepth)))
	require.True(t, pgerr.Is(err, pgerr.TooComplex), err)
}
