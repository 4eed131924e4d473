package cache

import (
	"slices"

	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// targetedProxies is the number of proxies in every drawn plan.
const targetedProxies = 2

// addFaults adds the proxies and memcached to the faults of the inner design.
func addFaults(f scenario.Faults, uses scenario.Features) scenario.Faults {
	proxies := []string{proxyName(0), proxyName(1)}
	for _, name := range append(proxies, MemcachedName) {
		f.Target(name)
	}
	proxyMarks := []string{"cache.hit", "cache.miss", "cache.committed", "cache.registered", "cache.leased", "cache.rejected"}
	f.Markers = slices.Concat(f.Markers, proxies)
	f.Marks = slices.Concat(f.Marks, proxyMarks, []string{"cache.revoking"})
	applicable := slices.DeleteFunc(scenario.Declare(readSettings), func(s scenario.Setting) bool { return !uses.Has(s.Needs) })
	f.Config = slices.Concat(f.Config, scenario.Dims(applicable))
	profile := faults.Profile{
		Roles:    []faults.Role{{Hosts: proxies, Proxy: true, Marks: proxyMarks}, {Hosts: []string{MemcachedName}}},
		Timeouts: []faults.Timeout{{Setting: "cache.lease"}, {Setting: "cache.timeout"}},
		Config:   []faults.Dim{faults.Vary("cache.lease", "400ms")}, // outlasts a restart of the writer
	}
	f.RequiredMarks = append(f.RequiredMarks, "cache.committed")
	if uses.Has(scenario.Tables) { // one write invalidates the whole table, so hits need rare writes
		profile.Params = []faults.Dim{faults.Vary("writes", "5"), faults.Vary("writes", "10"), faults.Vary("writes", "20")}
		for _, keys := range []string{"2", "3", "4", "6"} { // and few distinct queries
			profile.Variants = append(profile.Variants, faults.Variant{Params: []faults.KV{{Key: "keys", Value: keys}, {Key: "writes", Value: "10"}}})
		}
	} else {
		f.RequiredMarks = append(f.RequiredMarks, "cache.hit", "cache.registered")
		profile.Variants = []faults.Variant{ // most reads are hits
			{Params: []faults.KV{{Key: "keys", Value: "8"}, {Key: "writes", Value: "20"}}},
			{Params: []faults.KV{{Key: "keys", Value: "3"}, {Key: "writes", Value: "2"}, {Key: "think", Value: "10ms"}}}, // leases are renewed
		}
	}
	f.Profile = f.Profile.With(profile)
	return f
}
