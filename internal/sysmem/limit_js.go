package sysmem

var limits []func() (uint64, error) // a browser reports none
