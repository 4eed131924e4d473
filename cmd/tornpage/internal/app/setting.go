package app

import (
	"fmt"
	"strings"

	"tornpage/faults"
)

// ParseSettings parses the arguments of --set.
func ParseSettings(args []string) (settings []faults.KV, err error) {
	for _, arg := range args {
		key, value, ok := strings.Cut(arg, "=")
		if !ok {
			return nil, fmt.Errorf("--set %q: expected KEY=VALUE", arg)
		}
		settings = append(settings, faults.KV{Key: key, Value: value})
	}
	return settings, nil
}
