//go:build !linux

package sysmem

import "errors"

func addressSpaceLeft() (uint64, error) { return 0, errors.ErrUnsupported }
