package pageserver

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"tornpage/engine/lake/config"
)

func TestThresholdCanChangeAfterDefaults(t *testing.T) {
	cfg := config.Config{ImageThreshold: 32}.WithDefaults()
	withConfig := func(c *config.Config) *timeline { return &timeline{shard: &shard{server: &server{cfg: c}}} }

	lower := *cfg
	lower.ImageThreshold = 4
	assert.True(t, withConfig(&lower).wantsImage(0, config.PageChain{Deltas: 4}))
	assert.False(t, withConfig(cfg).wantsImage(0, config.PageChain{Deltas: 4}))

	cfg.ImageThreshold = 0
	assert.False(t, withConfig(cfg).buildsImages())
	assert.False(t, withConfig(cfg).wantsImage(0, config.PageChain{Deltas: 1000}))
}
