// Package searchbench measures how soon plaingo's generated plans find bugs in small servers. See README.md.
package searchbench
