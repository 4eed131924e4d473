package serve

import (
	"fmt"
	"os"
	"slices"

	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/scenario"
)

// warnings returns what the operator should know before trusting the server with data.
func (o Options) warnings(env *scenario.Env) (warnings []string) {
	for _, path := range slices.Concat([]string{o.MasterKeyFile, o.TLSKey}, slices.Sorted(slices.Values(o.PasswordFiles))) {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Mode().Perm()&0o077 != 0 {
			warnings = append(warnings, fmt.Sprintf("%s holds a secret, but its mode %04o gives other users access; change the mode to 0600", path, info.Mode().Perm()))
		}
	}
	if env.Offers.Has(scenario.EpochCommits) {
		warnings = append(warnings, "commits are acknowledged before they are durable, so synchronous_commit is always off: "+
			"a crash of all data nodes loses the epochs since the last global checkpoint (setting ndb.gcp)")
	}
	if scenario.ReadCommitLevel(env.Values) == scenario.CommitApplied && !env.RemoteApply {
		warnings = append(warnings, runner.RemoteApplyWarning)
	}
	return append(warnings, quorum.Design().IneffectiveSettings(env.Values)...)
}
