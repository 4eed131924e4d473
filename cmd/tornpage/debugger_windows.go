package main

import "golang.org/x/sys/windows"

// debuggerAttached reports whether the process runs under a debugger.
func debuggerAttached() bool {
	present, _, _ := windows.NewLazySystemDLL("kernel32.dll").NewProc("IsDebuggerPresent").Call()
	return present != 0
}
