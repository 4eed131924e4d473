// Package storytest tests failure reports on the built-in designs, which package story must not link.
package storytest
