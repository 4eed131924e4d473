package setting

// Keys of the settings that a design with a user's image policy has.
const (
	PolicyScaleKey = "policy.scale"
	SkipDamagedKey = "policy.skip-damaged"
)

// UnprotectedWrites is the counter of such a design's page writes that redo could not have repaired.
const UnprotectedWrites = "unprotected_page_writes"
