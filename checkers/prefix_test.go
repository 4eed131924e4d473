package checkers

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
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
	} {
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
		require.Equal(t, want, PrefixWithPowerFailures(h, powerFailures).Result, script)
	}
}
