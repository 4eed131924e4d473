package main

import (
	"tornpage/engine/host"
	storage "tornpage/engine/local"
	"tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
)

// onWritePolicy logs an image just before a page is written, instead of at its first change.
// One image since the redo start repairs any later write of the page too.
func onWritePolicy(*scenario.Env, host.Machine) storage.ImagePolicy {
	return storage.ImagePolicy{
		OnChange: func(storage.PageState) bool { return false },
		OnWrite:  func(p storage.PageState) bool { return p.LastImage <= p.RedoStart },

		// Redo meets the changes of a torn page before it meets the page's image.
		SkipDamaged: true,
	}
}

func onWrite() scenario.Design {
	d := local.WithImagePolicy(local.Design(), onWritePolicy)
	d.Name, d.About = "onwrite", "a page image just before the page is written"
	return d
}
