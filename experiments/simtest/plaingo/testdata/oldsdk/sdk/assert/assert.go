// Package assert compiles only without the tag that enables assertions.
package assert
