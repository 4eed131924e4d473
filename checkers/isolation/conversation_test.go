package isolation_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
)

// textHeader is the first line of a history's text.
const textHeader = "tornpage transactions 1"

// TestConversations runs the histories under testdata: each turn is a history
// without its header line, the answer what the check says.
//
//	check [level=...] [order=...]   the verdict
//	levels                          the first line of the verdict at each level
//	parse                           the history as it prints
func TestConversations(t *testing.T) {
	datadriven.Walk(t, "testdata/talk", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			h, err := isolation.Parse(textHeader + "\n" + d.Input)
			if err != nil {
				return err.Error() + "\n"
			}
			switch d.Cmd {
			case "parse":
				return h.String()
			case "check":
				return answer(isolation.Check(h, options(t, d)))
			case "levels":
				return atLevels(h)
			}
			d.Fatalf(t, "%q is no command", d.Cmd)
			return ""
		})
	})
}

func answer(v checkers.Verdict) string {
	s := v.String() + "\n"
	if len(v.Ops) > 0 {
		s += fmt.Sprintf("  ops %v\n", v.Ops)
	}
	return s
}

func options(t *testing.T, d *datadriven.TestData) (opt isolation.Options) {
	level, order := "", ""
	d.MaybeScanArgs(t, "level", &level)
	d.MaybeScanArgs(t, "order", &order)
	for l := isolation.ReadCommitted; l <= isolation.Serializable; l++ {
		if level == l.String() {
			opt.Level = l
		}
	}
	opt.Order = map[string]isolation.Order{"sessions": isolation.Sessions, "time": isolation.RealTime}[order]
	return opt
}

// atLevels shows what each level says, with and without time.
func atLevels(h *isolation.History) string {
	var b strings.Builder
	for _, order := range []isolation.Order{isolation.Free, isolation.RealTime} {
		for l := isolation.ReadCommitted; l <= isolation.Serializable; l++ {
			name := l.String()
			if order == isolation.RealTime {
				name = "strict " + name
			}
			v := isolation.Check(h, isolation.Options{Level: l, Order: order})
			class, _, _ := strings.Cut(v.What, " at ")
			fmt.Fprintf(&b, "%-23s %v %s", name, v.Result, class)
			b.WriteString("\n")
		}
	}
	return strings.ReplaceAll(b.String(), " \n", "\n")
}
