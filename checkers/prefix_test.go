package checkers

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestPrefix(t *testing.T) {
	for script, want := range map[string]Result{
		"put k1=1; put k2=2; boot; get k1=1; get k2=0":                   Holds,
		"put k1=1; get k1=1; boot; get k1=1; boot; get k1=0":             Holds, // a kill, then a power failure
		"put k1=1; boot; put k2=2; boot; get k2=2; get k1=0":             Holds,
		"put k1=1; put k1=0; put k2=2; boot; get k2=2; get k1=0":         Holds,
		"put k1=1; cas k1=1>2 yes; boot; cas k1=1>3 yes; boot; get k1=3": Holds,
		"put k1=1; get k1=0":                                           Broken,
		"put k1=1; put k2=2; boot; get k1=0; get k2=2":                 Broken, // a gap
		"put k1=1; boot; get k1=0; boot; get k1=1":                     Broken, // it reappears
		"put k1=1; boot; get k1=1; put k2=2; boot; get k2=2; get k1=0": Broken,
		"mput k1=1 k2=2; boot; get k1=1; get k2=0":                     Broken,
		"put k1=1; boot; get k1=7":                                     Broken,

		"put k1=1; boot; get k1=1; power-off; get k1=0":                          Holds,
		"put k1=1; power-off; put k1=2; get k1=2; power-off; get k1=0":           Holds, // nothing shows that the first was on disk
		"put k1=1; power-off; get k1=1; put k1=2; get k1=2; power-off; get k1=1": Holds,
		"put k1=1; power-off; get k1=1; boot; get k1=0":                          Broken,
		"put k1=1; put k2=2; power-off; boot; get k2=2; power-off; get k1=0":     Broken,

		"put k1=1; put k1=0; boot; get k1=0; power-off; get k1=1":                    Holds,
		"put k1=1; put k1=0; power-off; get k1=0; boot; get k1=1":                    Broken, // the delete was on disk
		"put k1=1; put k2=2; put k1=0; boot; get k1=0; get k2=0; put k3=3; get k3=3": Holds,
	} {
		require.Equal(t, want, checkPrefixScript(t, script), script)
	}
}

// A server that keeps a prefix of its writes passes, whatever it does and wherever each restart truncates them.
func TestPrefixAcceptsEveryPrefix(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		type write struct{ key, value int }
		var log []write
		var script []string
		onDisk := 0

		for n := range rapid.IntRange(1, 24).Draw(t, "steps") {
			key := rapid.IntRange(1, 2).Draw(t, "key")
			switch step := rapid.SampledFrom([]string{"put", "delete", "get", "get", "boot", "power-off"}).Draw(t, "step"); step {
			case "put", "delete":
				w := write{key, map[string]int{"put": n + 1}[step]}
				log, script = append(log, w), append(script, fmt.Sprintf("put k%d=%d", w.key, w.value))
			case "get":
				values := map[int]int{}
				for _, w := range log {
					values[w.key] = w.value
				}
				script = append(script, fmt.Sprintf("get k%d=%d", key, values[key]))
			default:
				log, script = log[:rapid.IntRange(onDisk, len(log)).Draw(t, "kept")], append(script, step)
				if step == "power-off" {
					onDisk = len(log)
				}
			}
		}
		require.Equal(t, Holds, checkPrefixScript(t, "put k9=99; "+strings.Join(script, "; ")), script)
	})
}

// checkPrefixScript checks a history of one client, whose steps are separated by semicolons.
func checkPrefixScript(t require.TestingT, script string) Result {
	text := header + "\n"
	var powerFailures []int64
	for i, step := range strings.Split("boot; "+script, "; ") {
		if step == "power-off" {
			step, powerFailures = "boot", append(powerFailures, int64(2*i))
		}
		if step == "boot" {
			text += fmt.Sprintf("boot db/%d %d end 0/0\n", i+1, 2*i)
		} else {
			text += fmt.Sprintf("op %d c1 db/0 %s committed %d..%d\n", i, step, 2*i, 2*i+1)
		}
	}
	h, err := Parse(text)
	require.NoError(t, err)
	return PrefixWithPowerFailures(h, powerFailures).Result
}
