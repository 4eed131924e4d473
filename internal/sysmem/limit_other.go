//go:build !linux && !js

package sysmem

import "github.com/KimMachineGun/automemlimit/memlimit"

var limits = []memlimit.Provider{memlimit.FromSystem}
