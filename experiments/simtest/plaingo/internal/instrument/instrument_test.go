package instrument

import (
	"fmt"
	"go/parser"
	"go/token"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// marked has "•" where a statement gets a point, and "‹" and "›" around an expression that gets one.
const marked = `package p // a comment

func f() {
	•n.Store(‹n.Load()› + 1)
	•use(cache.Load(key))
	•outer: for {
		•switch {
		case ‹atomic.AddInt64(&n, 1)› > 2:
			•n.CompareAndSwap(‹n.Load()›, 0)
			fallthrough
		default:
			break outer
		}
	}
	•select {
	case <-done:
		•go func() { •return }()
	}
}

//go:nosplit
func g() { return }
`

var unmarked = strings.NewReplacer("•", "", "‹", "", "›", "").Replace(marked)

func TestPlacesOfPoints(t *testing.T) {
	edited, err := DelaySource("", "p.go", []byte(unmarked), true)
	require.NoError(t, err)

	text := strings.Replace(string(edited), `; import _tornpagePreempt "testing/simdelay"`, "", 1)
	text = regexp.MustCompile(`_tornpagePreempt\.At\(&\w+\[\d+\], "p.go:[\d:]+"\); `).ReplaceAllString(text, "•")
	text = regexp.MustCompile(`_tornpagePreempt\.After\((.*?), &\w+\[\d+\], "p.go:[\d:]+"\)`).ReplaceAllString(text, "‹$1›")
	text, _, _ = strings.Cut(text, "\nvar _tornpageSites")
	require.Equal(t, marked, text)

	edited, err = DelaySource("", "p.go", []byte("package p\n\nconst n = 1 + 2\n"), true)
	require.NoError(t, err)
	require.Nil(t, edited)
}

func TestDelaySource(t *testing.T) {
	const source = "package raft\n\nfunc f() {\n\tn.Store(n.Load() + 1)\n\tif ok { return }\n}"
	places := func(prefix string, hasGenerics bool) (all []string) {
		edited, err := DelaySource(prefix, "/any/folder/my node.go", []byte(source), hasGenerics)
		require.NoError(t, err)
		for _, match := range regexp.MustCompile(`\[\d+\], "(.*?)"`).FindAllSubmatch(edited, -1) {
			all = append(all, string(match[1]))
		}
		require.Contains(t, string(edited), fmt.Sprintf(" [%d]_tornpagePreempt.Site", len(all)))
		return all
	}

	require.Equal(t, []string{"raft/my_node.go:4", "raft/my_node.go:4:17", "raft/my_node.go:5", "raft/my_node.go:5:10"}, places("raft/", true))
	require.Equal(t, []string{"my_node.go:4", "my_node.go:5", "my_node.go:5:10"}, places("", false))
}

func TestStatementsIgnoreLayout(t *testing.T) {
	describe := func(body string) (all []string) {
		for _, s := range Statements("raft/", "node.go", []byte("package raft\n\nfunc (n *Node[T]) step() {"+body+"}")) {
			require.Equal(t, "raft.Node.step", s.Function)
			all = append(all, s.Text)
		}
		return all
	}

	want := []string{"if send(a, T{b: 1})", "go func()", "x = n.Load() + 1", "n.Load()"}
	require.Equal(t, want, describe("if send(a,T{b:1}) { go func() { x = n.Load()+1 }() }"))
	require.Equal(t, want, describe("\n// why\nif send(\na, /* first */\nT{\nb: 1,\n},\n) {\ngo func() {\nx = n.Load() +\n1\n}()\n}\n"))
}

func FuzzSource(f *testing.F) {
	f.Add(unmarked)
	f.Fuzz(func(t *testing.T, source string) {
		edited, _ := DelaySource("", "p.go", []byte(source), true)
		if edited != nil {
			_, err := parser.ParseFile(token.NewFileSet(), "p.go", edited, 0)
			require.NoError(t, err)
			require.Equal(t, strings.Count(source, "\n")+2, strings.Count(string(edited), "\n"), "only the final declaration adds lines")
		}
	})
}
