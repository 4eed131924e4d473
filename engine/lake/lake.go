package lake

import (
	"fmt"

	"tornpage/engine/host"
	"tornpage/engine/lake/config"
	"tornpage/engine/lake/internal/controller"
	"tornpage/engine/lake/internal/pageserver"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/lake/internal/safekeeper"
)

// Config describes a deployment. Give every process the same one.
type Config = config.Config

// ImagePolicy decides when a pageserver builds an image of a page.
type ImagePolicy = config.ImagePolicy

// PageChain is what an ImagePolicy knows of a page: its ID, the Deltas, Bytes and Age of its chain, its Reads, for how
// long it has been Idle, and why the policy is asked (IsRead, IsIdle). "go doc tornpage/engine/lake/config.PageChain" has the details.
type PageChain = config.PageChain

// TimelineID identifies the main timeline or a branch.
type TimelineID = config.TimelineID

// Main is the timeline that a deployment starts with.
const Main = proto.Main

// Errors to test for with errors.Is.
const (
	// ErrTooOld means that an LSN is below the GC cutoff.
	ErrTooOld = rpc.TooOld
	// ErrNoTimeline means that a timeline was deleted or never created.
	ErrNoTimeline = rpc.NotFound
)

// RunSafekeeper is the boot function of a safekeeper. It does not return.
func RunSafekeeper(m host.Machine, cfg Config) { run(m, cfg, "safekeeper", safekeeper.Run) }

// RunPageserver is the boot function of a pageserver. It does not return.
func RunPageserver(m host.Machine, cfg Config) { run(m, cfg, "pageserver", pageserver.Run) }

// RunController is the boot function of the storage controller. It does not return.
func RunController(m host.Machine, cfg Config) { run(m, cfg, "controller", controller.Run) }

func run(m host.Machine, cfg Config, role string, serve func(host.Machine, *Config) error) {
	err := cfg.Validate()
	if err == nil {
		err = serve(m, cfg.WithDefaults())
	}
	m.Exit(fmt.Errorf("%s: %w", role, err))
}
