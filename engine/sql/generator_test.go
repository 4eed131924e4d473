package sql_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// grammar generates statements. In a rule, <name> expands another rule, and
// <name?> does so half of the time. @ is a table alias in scope, <in ...> sets
// those aliases, and <$name> passes a literal as a parameter. Past a certain depth
// only the first two alternatives of a recursive rule are used.
//
// SQL leaves open in which order rows and conditions are evaluated. So expressions
// that can fail appear only in <risky> and single-row writes, floats are exact,
// and numerics have one scale wherever one of several equal values is picked.
var grammar = map[string]string{
	"table":    "a ¦ b ¦ c",
	"relation": "a ¦ b ¦ c ¦ a ¦ b ¦ v ¦ (select * from <table> where i <cmp> <n>)",
	"n":        "0 ¦ 1 ¦ 2 ¦ 3 ¦ 4 ¦ 5 ¦ 7 ¦ 9 ¦ 12",
	"key":      "<n> ¦ 1<n> ¦ 2<n>",
	"s":        "'' ¦ 'a' ¦ 'ab' ¦ 'ab ' ¦ 'B' ¦ 'é' ¦ 'a%' ¦ 'abc' ¦ ' b'",
	"d":        "0.00 ¦ 1.50 ¦ -2.25 ¦ 3.00 ¦ 0.07 ¦ 1234.56 ¦ -0.50",
	"t":        "'2020-01-01' ¦ '1999-12-31 23:59:59.5' ¦ '2024-02-29 12:00'",
	"span":     "'1 day' ¦ '24 hours' ¦ '-1 mon 3 days' ¦ '1.5 years' ¦ '90 min' ¦ '0.25 s' ¦ '-2 04:05:06.5' ¦ 'P1M1DT1S'",
	"unit":     "'second' ¦ 'hour' ¦ 'day' ¦ 'month' ¦ 'quarter' ¦ 'year' ¦ 'milliseconds'",
	"interval": `interval <span> ¦ (@.t - timestamp <t>) ¦ (<interval> + <$span>) ¦ (<interval> - <interval>) ¦ (<interval> * @.f) ¦ (<interval> / 7) ¦
		(- <interval>) ¦ date_trunc(<unit>, <interval>) ¦ make_interval(months => @.j, secs => @.f)`,
	"time": `<interval> ¦ @.t + <interval> ¦ @.t::date - <interval> ¦ <interval> <cmp> <interval> ¦ extract(epoch from <interval>) ¦
		date_part(<unit>, <interval>) ¦ date_trunc(<unit>, @.t + <interval>)`,
	"real":       "0.1 ¦ -2.5 ¦ 0 ¦ 1e6 ¦ 3.3333333 ¦ 16777217 ¦ 1e-5",
	"uuid":       "'00000000-0000-0000-0000-000000000001' ¦ 'A0EEBC999C0B4EF8BB6D6BB9BD380A11' ¦ 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a12' ¦ 'ffffffff-0000-4000-8000-000000000000'",
	"label":      "'low' ¦ 'mid' ¦ 'high' ¦ 'extra'",
	"jsonkey":    `"a" ¦ "b" ¦ "ab" ¦ "" ¦ "\u00e9" ¦ "é" ¦ "\n\/\"" ¦ "\ud83d\ude00"`,
	"json":       `<jsonkey> ¦ <real> ¦ null ¦ 1.50E+1 ¦ [] ¦ [<json>,<json> ] ¦ {<jsonkey>:<json>} ¦ { <jsonkey> : <json>, <jsonkey>: <json>,<jsonkey>:true}`,
	"document":   "'<json>'",
	"ints":       "'{}' ¦ '{<n>}' ¦ '{<n>,<key>, <n>}' ¦ '{<key>,NULL,<n>}'",
	"texts":      `'{a,ab}' ¦ '{"ab ", B ,"",NULL}' ¦ '{é,a\%}'`,
	"labels":     "'{low,high}' ¦ '{extra}'",
	"uuids":      "'{00000000-0000-0000-0000-000000000001,a0eebc999c0b4ef8bb6d6bb9bd380a11}'",
	"quantifier": "any ¦ any ¦ all",
	"cmp":        "= ¦ = ¦ < ¦ <= ¦ > ¦ >= ¦ <>",
	"not":        "not",
	"distinct":   "distinct",
	"direction":  "asc ¦ desc ¦ asc ¦ desc ¦ nulls first ¦ desc nulls last",
	"intcolumn":  "id ¦ i ¦ j ¦ k",
	"textcolumn": "s ¦ u ¦ h",
	"column":     "id ¦ i ¦ j ¦ k ¦ s ¦ u ¦ h ¦ n ¦ f ¦ o ¦ t ¦ r ¦ g ¦ m",
	"int": `@.<intcolumn> ¦ <n> ¦ (<int> + <int>) ¦ (<int> - <int>) ¦ (<int> * <n>) ¦ (<int> / 2) ¦ (<int> % 3) ¦ (- <int>) ¦ abs(<int>) ¦
		length(<text>) ¦ coalesce(<int>, <int>) ¦ nullif(<int>, <int>) ¦ greatest(<int>, <int>) ¦ (@.<intcolumn> + <$n>) ¦ @.n::int ¦ @.f::int ¦
		case when <bool> then <int> else <int> end ¦ case <int> when <n> then <int> end ¦ strpos(<text>, <s>) ¦ (@.t::date - date '2020-01-01') ¦
		(select max(q.i) from <table> q where q.<intcolumn> <cmp> @.<intcolumn>)`,
	"text": `@.<textcolumn> ¦ <s>::text ¦ (<text> || <text>) ¦ (<text> || <int>) ¦ upper(<text>) ¦ lower(<text>) ¦ substr(<text>, <n> - 1, <n>) ¦ trim(<text>) ¦
		coalesce(<text>, <text>) ¦ left(<text>, <n> - 3) ¦ right(<text>, <n> - 3) ¦ replace(<text>, <s>, <s>) ¦ @.<column>::text ¦ <text>::varchar(2) ¦ <text>::char(2) ¦
		concat(@.<column>, <text>) ¦ case when <bool> then <text> else <text> end`,
	"number": `@.n ¦ (<d>) ¦ (<number> + <int>) ¦ (<number> * <number>) ¦ (<number> - <number>) ¦ (<number> / 7) ¦ (<int> / 0.03) ¦ (<number> % 1.1) ¦
		round(<number>, <n> - 2) ¦ trunc(<number>, 1) ¦ floor(<number>) ¦ ceil(<number>) ¦ abs(<number>) ¦ (@.f / 3)::numeric ¦ <number>::numeric(30,1)`,
	"simple": `@.<intcolumn> <cmp> <n> ¦ <key> <cmp> @.<intcolumn> ¦ @.<intcolumn> <cmp> <$n> ¦ @.<textcolumn> <cmp> <s> ¦ @.<textcolumn> <cmp> <$s> ¦
		@.n <cmp> <d> ¦ @.n <cmp> <$d> ¦ @.f <cmp> <d> ¦ @.t <cmp> <t> ¦ @.t <cmp> <$t> ¦ @.t <cmp> date <t> ¦ @.o ¦ @.<column> is <not?> null ¦
		@.<intcolumn> <not?> between <n> and <key> ¦ @.<intcolumn> <not?> in (<n>, <$n>, <key>) ¦ @.<textcolumn> <not?> in (<s>, <s>, null) ¦
		@.<intcolumn> <cmp> 5000000000 ¦ @.<intcolumn> <cmp> <d> ¦ @.<column> <cmp> null ¦ @.h <cmp> 'abcdef' ¦ @.i = <n> and @.j <cmp> <n> ¦
		(@.i between <n> and <n> or @.i <cmp> <n>) ¦ @.r <cmp> <real> ¦ @.r <cmp> <$real> ¦ @.r in (<real>, <real>) ¦ @.g <cmp> <uuid> ¦ @.g <cmp> <$uuid> ¦
		@.m <cmp> <label> ¦ @.m <cmp> <$label> ¦ @.<intcolumn> = any (<$ints>) ¦ @.<intcolumn> <cmp> <quantifier> (<ints>) ¦ @.<textcolumn> <cmp> <quantifier> (<$texts>) ¦
		@.<intcolumn> <cmp> <quantifier> (array[<n>, <key>, @.j]) ¦ @.m = any (<$labels>) ¦ @.g = any (<$uuids>) ¦ @.i = any (<$ints>) and @.j = any (<ints>)`,
	"bool": `<simple> ¦ <simple> ¦ (<bool> and <bool>) ¦ (<bool> or <bool>) ¦ (not <bool>) ¦ <int> <cmp> <int> ¦ <text> <cmp> <text> ¦ <number> <cmp> <int> ¦
		<text> <not?> like <pattern> ¦ <text> ilike <pattern> ¦ <int> is <not?> distinct from <int> ¦ (<bool>) is <not?> false ¦
		(<int>, @.<textcolumn>) <cmp> (<$n>, <s>) ¦ (@.i, @.j, @.k) <cmp> (<n>, <int>, <n>) ¦ (@.i, @.j) <not?> in (select q.j, q.<intcolumn> from <table> q where q.id < <n>) ¦
		<int> <not?> in (select q.<intcolumn> from <table> q where q.k <cmp> <n>) ¦ <not?> exists (select from <relation> q where q.<intcolumn> = @.<intcolumn> and q.o)`,
	"pattern": `'a%' ¦ '%b' ¦ '_' ¦ '%\%' ¦ '%_b%' ¦ '' ¦ '%'`,
	"value":   "<int> ¦ <text> ¦ <number> ¦ <bool> ¦ @.<column> ¦ @.f + <number> ¦ abs(@.r * @.r) ¦ @.r / 3 ¦ @.r::numeric ¦ @.doc ¦ coalesce(@.r, <n>) ¦ <time> ¦ <time>",
	"aggregate": `count(*) ¦ count(<distinct?> @.<column>) ¦ sum(<int>) ¦ sum(<number>) ¦ avg(<distinct?> <int>) ¦ avg(@.n) ¦ avg(@.f) ¦ min(@.<column>) ¦
		max(<int>) ¦ bool_or(<bool>) ¦ count(*) filter (where <bool>)`,
	"where":    "where <bool> ¦ where <simple> ¦ where <simple> and <simple>",
	"having":   "having count(*) <cmp> <n> ¦ having max(@.i) > <n>",
	"join":     "join ¦ left join ¦ right join",
	"on":       "x.<intcolumn> = y.<intcolumn> ¦ x.<textcolumn> = y.<textcolumn> ¦ x.i = y.j and <bool> ¦ x.id <cmp> y.i + 1 and <simple> ¦ x.n = y.i",
	"limit":    "limit <n> ¦ limit <$n> offset <n> ¦ offset <n>",
	"edge":     `0 ¦ (-1) ¦ 2147483647 ¦ (-2147483648) ¦ 9223372036854775807 ¦ 32767::int2 ¦ 0.5 ¦ 2.5::float8 ¦ 1e-20 ¦ 99999.999 ¦ 'x'::text ¦ ' 12 '::text ¦ true ¦ null::int ¦ 2.5::real ¦ 3e38::real`,
	"operator": "+ ¦ - ¦ * ¦ / ¦ % ¦ < ¦ ||",
	"type":     "int2 ¦ int ¦ bigint ¦ numeric ¦ numeric(7,2) ¦ float8 ¦ bool ¦ text ¦ char(3) ¦ bytea ¦ real ¦ uuid ¦ grade ¦ json",
	"risky": `select (<edge> <operator> <edge>) = <edge> ¦ select <edge>::<type>::<type> ¦ select coalesce(<edge>, <edge>) ¦ select <edge> + <edge> ¦
		select <column>, count(*) from <table> group by <column> ¦ select count(*) from a where <column> = <column> ¦ select sum(<column>) from b ¦
		select (select i from <table> where j = <n>) ¦ select distinct i from a order by <column> ¦ select <document>::json, <$document>::jsonb`,
	"sequence": `select nextval('q') ¦ select nextval('q') from generate_series(1, <key>) ¦ select currval('q') ¦ select setval('q', <key>, <n> > 3) ¦
		alter sequence q restart with <n> ¦ insert into d (v) values (<n>) returning * ¦ insert into d values (default, <maybe>, <n>) returning * ¦
		insert into d (id) values (<n>) ¦ update d set id = default where id = <key> returning *`,
	"cycle": "cycle",
	"step":  "1 ¦ 3 ¦ -2",
	"conflict": `on conflict do nothing ¦ on conflict (id) do nothing ¦ on conflict (id) do update set j = excluded.j, doc = excluded.doc, m = <label> ¦
		on conflict (id) do update set k = x.k + excluded.k <where> ¦ on conflict (id) do update set id = <key>`,
	"query": `select <value>, <value> from <relation> x <where?> ¦ select * from <table> x <where> ¦ select distinct <int>, x.<column> from <relation> x <where?> ¦
		select <aggregate>, <aggregate> from <relation> x <where?> ¦ select x.<column>, <aggregate> from <relation> x <where?> group by 1 <having?> ¦
		with w as (select * from <relation> x <where?>) <in x y> select x.id, y.id, <value> from w x <join> w y on <on> ¦
		select x.i % 2 + 1, <aggregate> from <relation> x group by x.i % 2, x.<column> ¦
		<in x y> select x.id, y.id, <value> from <relation> x <join> <relation> y on <on> <where?> ¦
		<in x y> select x.id, <aggregate> from <relation> x, <relation> y where <on> and <simple> group by x.id ¦
		<in x y> select * from <relation> x <join> <relation> y using (<column>) <where> ¦
		<in x y> select x.id, y.id, z.id from <table> x <join> <table> y on <on> <join> <relation> z on z.id = @.<intcolumn> <in x y z> <where?>`,
	"ordered": `select x.<column> from <table> x <where?> order by 1 <direction> <limit?> ¦ select i, j from <table> x <where?> order by i <direction>, j <direction> <limit?> ¦
		select id, <value> as e from a x <where?> order by <int> + 0 <direction>, id <limit?> ¦ select id from b x <where> order by <column> <direction>, id <limit> for update`,
	"maybe": "<n> ¦ <n> ¦ <n> ¦ <$n> ¦ null ¦ default",
	"row":   "(<key>, <maybe>, <maybe>, <maybe>, <s>, <s>, <$s>, <d>, <n> / 4.0, <n> > 3, <t>, <real>, <$uuid>, <$label>, <document>)",
	"set": `j = <int> % 10 ¦ k = k + <$n> ¦ j = j - <n>, k = j ¦ s = left(<text>, 5) ¦ n = <number> % 100 ¦ o = <bool> ¦ u = <s>, h = <s> ¦ t = null, f = default ¦
		r = r / 2, g = <uuid> ¦ m = <label>, doc = <$document>`,
	"returning": "returning * ¦ returning id, j + 1",
	"insert":    "insert into <table> values <row> <returning?> ¦ insert into <table> (id, <column>) values (<key>, null) ¦ insert into <table> values <row>",
	"write": `<insert> ¦ <insert> ¦ <insert> ¦ update <table> x set <set> <where> <returning?> ¦ update <table> x set <set> where id = <key> ¦
		update a set id = <key> where id = <key> ¦ update b set i = <key> where id = <key> ¦ delete from <table> x where id = <key> <returning?> ¦
		delete from <table> x where <bool> and j = <n> ¦ insert into c select * from a x <where> order by id limit 2 ¦ insert into c (<textcolumn>) values (<edge>) ¦
		<in x y> update c x set j = x.j + 1 from <relation> y where <on> returning x.* ¦ <in x y> delete from c x using <relation> y where <on> and <simple> and x.j = <n> ¦
		with w as (update <table> x set <set> <where> returning *) <in x y> select x.id, x.j, y.j from w x <join> <relation> y on <on> ¦
		with w as (delete from <table> x where id = <key> returning *) insert into c select * from w returning id, (id, j) < (9, 3) ¦
		insert into <table> as x values <row> <conflict> <returning?> ¦ insert into a as x values <row>, <row> <conflict> <returning?>`,
	"index":     "create index on <table> (<column>) ¦ create index on <table> (<column> desc) ¦ create index on <table> (i, j) ¦ create index on <table> (i desc, j) ¦ create index on <table> (<column>) where i is not null ¦ create index on <table> (j) where i > 0 or j is null",
	"control":   "begin ¦ commit ¦ rollback ¦ savepoint p ¦ rollback to p ¦ commit ¦ commit",
	"action":    "cascade ¦ set null ¦ restrict ¦ no action",
	"columns":   "j int2 default 4, k bigint, s text, u varchar(4), h char(3), n numeric(8,2), f float8, o bool, t timestamp, r real, g uuid, m grade default 'mid', doc jsonb",
	"statement": "<query> ¦ <query> ¦ <query> ¦ <query> ¦ <write> ¦ <write> ¦ <risky> ¦ <control> ¦ <sequence>",
}

var generatedSchema = slices.Concat([]string{
	"create type grade as enum ('low', 'mid', 'high')",
	"alter type grade add value 'extra' after 'low'",
	"create sequence q increment <step> minvalue 0 maxvalue 100 <cycle?>",
	"create table d (id int generated always as identity primary key, n serial, v int)",
	"create table a (id int primary key, i int check (i <> 9), <columns>)",
	"create table b (id bigint not null unique, i int references a on delete <action> on update <action>, <columns>)",
	"create table c (id int, i int, <columns>)",
	"create view v as select * from a where i <cmp> <n> or o",
	"insert into a (id) select * from generate_series(1, 4)",
}, slices.Repeat([]string{"<insert>"}, 60), slices.Repeat([]string{"<index>"}, 10))

type generated struct {
	text            string
	params          [][]byte
	ordered, binary bool
}

type generator struct {
	random  *rand.Rand
	count   int
	aliases []string
	params  [][]byte
}

func newGenerator(seed uint64) *generator { return &generator{random: rand.New(rand.NewPCG(seed, 0))} }

func (g *generator) next() generated {
	rule := "<statement>"
	if g.count < len(generatedSchema) {
		rule = generatedSchema[g.count]
	} else if g.random.IntN(8) == 0 {
		rule = "<ordered>"
	}
	g.count++
	g.aliases, g.params = []string{"x"}, nil
	text := g.expand(rule, 0)
	return generated{text, g.params, rule == "<ordered>", g.random.IntN(4) == 0}
}

var ruleReference = regexp.MustCompile(`@|<\$?[a-z][a-z ]*\??>`)

func (g *generator) expand(text string, depth int) string {
	return ruleReference.ReplaceAllStringFunc(text, func(reference string) string {
		name := strings.Trim(reference, "<>$?")
		switch {
		case name == "@":
			return g.aliases[g.random.IntN(len(g.aliases))]
		case strings.HasPrefix(name, "in "):
			g.aliases = strings.Fields(name)[1:]
			return ""
		case strings.Contains(reference, "?") && g.random.IntN(2) == 0:
			return ""
		}
		choices := strings.Split(grammar[name], "¦")
		if depth > 4 && strings.Contains(grammar[name], reference) {
			choices = choices[:2]
		}
		expansion := g.expand(strings.TrimSpace(choices[g.random.IntN(len(choices))]), depth+1)
		if reference[1] != '$' {
			return expansion
		}
		g.params = append(g.params, []byte(strings.Trim(expansion, "'")))
		return fmt.Sprint("$", len(g.params))
	})
}
