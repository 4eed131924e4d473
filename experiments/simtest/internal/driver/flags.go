package driver

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"tornpage/experiments/harness/search"
	"tornpage/internal/seedtext"
	"tornpage/internal/shard"
)

// The flags of "go test". Each has a twin in the environment (TORNPAGE_SEEDS),
// since a flag that a package's tests do not know breaks "go test ./...".
var (
	seedFlag     = define("seed", "the first `seed`, and the only one without seeds or for; a number or a commit hash")
	shardFlag    = define("shard", "run only part `I/N` of the seeds, for N parallel jobs")
	seedsFlag    = define("seeds", "run so `many` seeds; default: 50, or more if they are short")
	forFlag      = define("for", "run as many seeds as fit into this `time`, such as 5m; 0: only a few")
	planFlag     = define("plan", "run this plan or bundle `file`; with seeds, for, seed or shard, under other seeds")
	shrinkFlag   = define("shrink", "shrink a failing plan for so many `runs`, or a time such as 5m; 0: leave it; default: 1000")
	strategyFlag = define("strategy", "draw plans with these `strategies`; default: "+defaultStrategies)
	nearbyFlag   = define("nearby", "run so `many` schedules near a saved plan; 0: none; default: enough to find its bug again")
	reportFlag   = define("report", "write an HTML report to this `folder`: of a failure, with its bundle, or else of the first seed")
	shellFlag    = flag.Bool("tornpage.shell", os.Getenv("TORNPAGE_SHELL") == "1", "open the shell on a failure, or else on the first seed; also TORNPAGE_SHELL=1")
)

func define(name, usage string) *string {
	twin := "TORNPAGE_" + strings.ToUpper(name)
	return flag.String("tornpage."+name, os.Getenv(twin), usage+"; also "+twin)
}

// leastSeeds is how many seeds a plain "go test" runs under each strategy, however long they take.
const leastSeeds = 50

// enoughEvents ends a plain "go test" once it has run leastSeeds: some tenths of a
// second up to a few. Counted in events, so that the same seeds run everywhere.
const enoughEvents = 300_000

// defaultStrategies complement each other: many independent faults, and few related ones.
const defaultStrategies = "swarm,windows"

// defaultTries is enough for most plans, and half a minute at most.
const defaultTries = 1000

// timedTries are so many that a time for shrinking ends first.
const timedTries = 100_000

// anySeeds is more than there is time for.
const anySeeds = 1 << 62

// automatic is options.nearby without its flag.
const automatic = -1

// options is what the flags ask for.
type options struct {
	first, seeds uint64
	events       uint64                   // no further seed after so many; 0: no bound
	least        uint64                   // seeds that run in spite of that bound
	before       *search.Totals           // of the seeds that have already run; may be nil
	chosen       bool                     // a first seed was named: nothing else runs
	limit        time.Duration            // for all strategies together; 0: none
	isEnough     func(events uint64) bool // if set, it may end a hunt after any seed
	plan, report string
	reseeds      bool // the plan runs under other seeds than its own
	strategies   []search.Strategy
	sweeps       bool          // the strategies include SweepName, which is not in that list
	tries        int           // of the shrinker
	shrinkTime   time.Duration // 0: only the tries count
	reportTime   time.Duration // the rest of the flag's time: a quarter for nearby schedules, then the explanation; 0: no limit
	shrinksPlan  bool          // shrink the named plan too, which is otherwise only explained
	nearby       int           // schedules near a saved plan, or automatic
}

func parseFlags(cfg Config) (o options, err error) {
	o = options{first: 1, seeds: anySeeds, events: enoughEvents, tries: defaultTries, plan: *planFlag, report: *reportFlag}
	for name := range strings.SplitSeq(cmp.Or(*strategyFlag, cfg.DefaultStrategies, defaultStrategies), ",") {
		if name == SweepName && cfg.NewSweep != nil {
			o.sweeps = true
			continue
		}
		s, err := search.Find(append(search.Strategies(), cfg.Strategies...), name)
		if err != nil {
			return o, fmt.Errorf("-tornpage.strategy: %w", err)
		}
		o.strategies = append(o.strategies, s)
	}
	if *forFlag == "" && *seedsFlag == "" && !cfg.RealProcesses { // a sweep makes their test thorough
		o.least = leastSeeds
	}
	if *forFlag != "" && *forFlag != "0" {
		o.events = 0
		if o.limit, err = time.ParseDuration(*forFlag); err != nil || o.limit <= 0 {
			return o, fmt.Errorf("-tornpage.for=%q is no time: write 30s or 5m", *forFlag)
		}
	}
	if *seedFlag != "" {
		o.chosen = true
		if o.limit == 0 {
			o.seeds = 1
		}
		if o.first, err = seedtext.Parse(*seedFlag); err != nil {
			return o, fmt.Errorf("-tornpage.seed=%q: %w", *seedFlag, err)
		}
	}
	if *seedsFlag != "" {
		o.events = 0
		if o.seeds, err = strconv.ParseUint(*seedsFlag, 0, 62); err != nil || o.seeds == 0 {
			return o, fmt.Errorf("-tornpage.seeds=%q is no number of seeds: write 200", *seedsFlag)
		}
	}
	if limit, err := time.ParseDuration(*shrinkFlag); err == nil && limit > 0 {
		o.tries, o.shrinkTime, o.reportTime = timedTries, limit*3/5, limit*2/5
		o.shrinksPlan = o.plan != ""
	} else if *shrinkFlag != "" {
		o.shrinksPlan = o.plan != "" && *shrinkFlag != "0"
		if o.tries, err = strconv.Atoi(*shrinkFlag); err != nil || o.tries < 0 {
			return o, fmt.Errorf("-tornpage.shrink=%q is no number of runs: write 1000, 5m, or 0 to leave a plan as it is", *shrinkFlag)
		}
	}

	o.reseeds = o.plan != "" && (o.chosen || o.limit > 0 || *seedsFlag != "" || *shardFlag != "")

	o.nearby = automatic
	if *nearbyFlag != "" {
		if o.nearby, err = strconv.Atoi(*nearbyFlag); err != nil || o.nearby < 0 {
			return o, fmt.Errorf("-tornpage.nearby=%q is no number of runs: write 200, or 0 to replay only the saved schedule", *nearbyFlag)
		}
	}
	return o, o.selectShard(*shardFlag)
}

// selectShard narrows the seeds to one job's part. A run that is bounded by time divides the seeds of one commit.
func (o *options) selectShard(text string) error {
	if text == "" {
		return nil
	}
	index, count, ok := shard.Parse(text)
	total := o.seeds
	if *seedsFlag == "" {
		total = seedtext.PerCommit
	}
	if !ok || uint64(count) > total {
		return fmt.Errorf("-tornpage.shard=%q: write I/N such as 1/4, with I from 1 to N and N at most the number of seeds", text)
	}
	first, size := shard.Range(index, count, total)
	o.first += first
	if *seedsFlag != "" {
		o.seeds = size
	}
	return nil
}

// warnOfFlags says which of some flags are set, although this kind of test has no use for them.
// It does not fail the test, because the flags may be meant for others of its package.
func (d *Driver) warnOfFlags(test string, names ...string) {
	d.t.Helper()
	for _, name := range names {
		if value := flag.Lookup("tornpage." + name).Value.String(); value != "" && value != "0" {
			Notify(d.t, fmt.Sprintf("warning: -tornpage.%s has no effect on %s", name, test))
		}
	}
}
