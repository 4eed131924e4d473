//go:build !linux && !darwin && !windows

package tempfile

func statVolume(string) volume { return volume{} }
