// Command tornpage runs scenarios of the storage engine in simulated worlds,
// hunts for seeds that break a check, and replays and explains them.
//
// docs/start.md says how to install it, and docs/cli.md lists its commands.
//
// # Conventions
//
//	K1  Data goes to standard output; progress, warnings, log lines and the
//	    hint at the next useful command go to standard error.
//	K2  Exit codes: 0 clean, 1 a check is broken or a goal is missed, 2 not known
//	    (a check or a goal is undecided, a large set of runs missed what it must
//	    reach, something could not be run or written), 3 two runs that must be
//	    equal differ, 64 wrong usage or an unreadable plan.
//	K3  What goes to standard output depends on the arguments alone, but for
//	    wall time and what is computed from it.
//	K4  Colour and progress are for terminals; NO_COLOR and --no-color end colour.
//	K5  Every error says what to do next.
//
// # Packages
//
//	cli                Main, which other programs can call with their own designs
//	internal/commands  the command tree, and merge
//	internal/app       exit codes, output and flags that all commands share
//	internal/runs      list, run, hunt, sweep, replay, shrink, show, diff, export, plan, check
//	internal/crashcmd  crash
//	internal/measure   study, claims, validate, experiment, whatif
//	internal/selftest  zoo, determinism, audit
//	internal/teach     demo, play, lab
//	internal/serve     serve
//	internal/source    finds the source that zoo, play and lab compile
//
// The tests of all these packages are in this directory, because each further
// test binary would link the whole module again.
package main
