package app

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"tornpage/internal/outfile"
)

// defineSetting is the setting of the workload sql that holds the variables of -D.
const defineSetting = "sql.define"

// AddDefineFlag gives a command that has --set the flag -D of pgbench.
func AddDefineFlag(c *cobra.Command) {
	c.Flags().StringArrayP("define", "D", nil, "define a variable for the workload sql as `NAME=VALUE`, like pgbench; repeatable")
}

// ApplyDefineFlag turns the values of -D into one --set, which plans, shards and printed commands keep.
func ApplyDefineFlag(c *cobra.Command) error {
	if !c.Flags().Changed("define") {
		return nil
	}
	outfile.KeepPrivate() // a replay needs the values, and one may be a secret

	var items []string
	for _, text := range c.Flag("define").Value.(pflag.SliceValue).GetSlice() {
		name, value, ok := strings.Cut(text, "=")
		if !ok || name == "" || strings.Contains(name, ",") {
			return Usage(fmt.Errorf("-D %q: expected NAME=VALUE", text), "for example: -D seats=100")
		}
		items = append(items, name+"="+url.PathEscape(value))
	}
	for _, setting := range c.Flag("set").Value.(pflag.SliceValue).GetSlice() {
		if strings.HasPrefix(setting, defineSetting+"=") {
			return Usage(errors.New("both -D and --set "+defineSetting+" define the variables"), "use -D for all of them")
		}
	}
	return c.Flags().Set("set", defineSetting+"="+strings.Join(items, ","))
}
