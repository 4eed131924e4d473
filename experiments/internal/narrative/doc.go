// Package narrative says what happened in a run, in at most eight sentences.
//
// A Log watches the run. Afterwards Tell derives a Statement of each Kind from it and from the history.
// What did not happen is left out, and so is what the run does not prove.
package narrative
