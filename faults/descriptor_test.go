package faults

import (
	"fmt"
	"go/ast"
	goparser "go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/internal/faultinfo"
	"tornpage/sim"
	"tornpage/sim/draw"
)

// lowestSource makes the lowest choice every time.
type lowestSource struct{}

func (lowestSource) Index(string, int) int                 { return 0 }
func (lowestSource) Int(_ string, least, _ int64) int64    { return least }
func (lowestSource) Uint(_ string, least, _ uint32) uint32 { return least }
func (lowestSource) Bool(string) bool                      { return false }
func (lowestSource) Extreme() bool                         { return false }

// hasPart reports whether a descriptor sets the field with that name.
func hasPart(t actionType, name string) bool {
	return !reflect.ValueOf(t).Elem().FieldByName(name).IsZero()
}

func TestEveryDescriptorIsListed(t *testing.T) {
	paths, err := filepath.Glob("*.go")
	require.NoError(t, err)

	declared := 0
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := goparser.ParseFile(token.NewFileSet(), path, nil, 0)
		require.NoError(t, err)
		ast.Inspect(file, func(node ast.Node) bool {
			if literal, ok := node.(*ast.CompositeLit); ok {
				if generic, ok := literal.Type.(*ast.IndexExpr); ok && types.ExprString(generic.X) == "descriptor" {
					declared++
				}
			}
			return true
		})
	}

	require.Len(t, descriptors, declared, "each descriptor is listed once in kind.go")
}

func TestDescriptorsAreComplete(t *testing.T) {
	for _, d := range descriptors {
		zero := d.edit(nil)
		t.Run(reflect.TypeOf(zero.action()).Name(), func(t *testing.T) {
			require.NotEmpty(t, d.firstWord(), "verb")
			if first := typesWithVerb(d.firstWord())[0]; first != d {
				require.Len(t, zero.fields, 1, "the parser recognizes a type that shares a verb by its one field")
				require.IsType(t, first.edit(nil).target, zero.target, "types that share a verb have the same sort of target")
			}
			for _, f := range zero.fields {
				require.Equal(t, len(zero.fields) == 1, f.required, "%s is required if it is the only field", f.key)
				require.Equal(t, f.count != nil, f.unit != "" && f.usualMax > 0, "%s has a unit and a usualMax if it is a count", f.key)
			}

			switch {
			case hasPart(d, "simulate"):
				require.False(t, hasPart(d, "start") || hasPart(d, "set"), "simulate takes the place of start and set")
			case d.isLasting():
				require.True(t, hasPart(d, "set"), "a lasting action needs set or simulate")
			default:
				require.True(t, hasPart(d, "start"), "an instantaneous action needs start or simulate")
			}
			require.Equal(t, d.isLasting(), hasPart(d, "endless"), "an action has the wording endless if it is lasting")
		})
	}
}

func TestKindsAreComplete(t *testing.T) {
	require.LessOrEqual(t, len(Kinds()), 64, "hunts keep sets of kinds in 64 bits")
	defined := 0
	for _, d := range descriptors {
		defined += len(d.definedKinds())
	}
	require.Len(t, Kinds(), defined, "each kind is defined by one descriptor")

	space := clusterSpace(3, 2)
	texts := map[string]Kind{}
	for _, k := range Kinds() {
		require.NotEmpty(t, k.String(), "kind %d has no name", k)

		// Both generators make the kind, in a form that can be printed and parsed.
		forms := Arbitrary(k, space.Names)
		require.NotEmpty(t, forms, "%v has no target", k)
		a := forms[0](lowestSource{})
		drawn := (&drawer{Stream: draw.New(1), space: space}).action(k, At(0))
		for _, a := range []Action{a, drawn} {
			require.Equal(t, []Kind{k}, a.Kinds())
			p := Plan{Scenario: "s", Steps: []Step{{Action: a}}}
			parsed, err := Parse("p", Print(p))
			require.NoError(t, err)
			require.Equal(t, p, parsed)
		}

		// Reports read crashes from the trace. Any other fault needs its own words.
		info := Describe(a)
		if info.Crashes || k == KindZoneDown {
			continue
		}
		require.NotNil(t, info.Sentence, "%v has no wording", k)
		start := info.Sentence()
		require.NotEmpty(t, start, "%v has no wording", k)
		require.NotContains(t, texts, start, "%v has the wording of another kind", k)
		texts[start] = k
		if Lasting(a) {
			require.Contains(t, a.descriptor().describeEndless(a), info.Text)
		}
	}
}

// jam is a lasting fault for which World has no method. It shares its verb with NIC.
type jam struct {
	Machine string
	Loss    Rate
}

var jamDescriptor = &descriptor[jam]{
	verb:    "nic",
	target:  func(j *jam) target { return nameTarget{machineName, &j.Machine} },
	fields:  func(j *jam) []field { return []field{{key: "jam", rate: &j.Loss, required: true}} },
	lasting: true,
	traits:  faultinfo.Traits{Hinders: true},
}

func (j jam) Kinds() []Kind        { return kindsOf(j) }
func (j jam) String() string       { return formatAction(j) }
func (jam) descriptor() actionType { return jamDescriptor }

func TestDescriptorAloneReachesTheSimulator(t *testing.T) {
	listed := descriptors
	descriptors = append(slices.Clip(listed), jamDescriptor)
	t.Cleanup(func() { descriptors = listed })

	var states []string
	jamDescriptor.simulate = func(w OnSim, j jam, active bool) {
		states = append(states, fmt.Sprint(w.Now(), " ", j.Loss, " ", active))
	}
	p, err := Parse("p", `tornpage plan 1
scenario s
seed 1
at 1ms for 3ms nic m jam=10%
at 2ms for 1ms nic m jam=50%
at 2ms for 1ms nic m slow=2x
`)
	require.NoError(t, err)

	world, err := sim.New(sim.Config{
		Machines: []sim.Machine{{Name: "m", Zone: "a"}},
		Hosts:    []sim.Host{{Name: "db", Machine: "m", Boot: func(host.Machine) {}}},
	})
	require.NoError(t, err)
	defer world.Close()
	onSim := OnSim{world}
	health := NewHealth(onSim, "", onSim.Under)

	_, err = Inject(p, health)
	require.NoError(t, err)
	world.Run(time.Second)
	require.Equal(t, []string{"1ms 10% true", "2ms 50% true", "3ms 10% true", "4ms 0% false"}, states)
	require.Equal(t, Spell{From: time.Millisecond, Until: 4 * time.Millisecond, state: "nic m jam"}, health.Spells("db")[0])
}
