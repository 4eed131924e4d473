package tornpage

import "fmt"

// notes say what differs, and by which mechanism.
func notes(all []cell, here tally, again []twin) []string {
	read, of := 0, 0
	zeroed := counts{}
	for _, c := range all {
		switch n := here[c]; {
		case c.option == zeroDamaged:
			zeroed.add(n)
		case !c.checksums || c.option == ignoreChecksum:
			read += n[atRead]
			of += n.sum()
		}
	}
	return []string{
		fmt.Sprintf("Without checksum verification, %d of %d tornpage trials ended in %s, and no PostgreSQL trial did. In these a sector boundary "+
			"splits a tuple header, leaving zeros after the XIDs. PostgreSQL returns an all-null row; tornpage reports an invalid row. "+
			"Both treat an all-zero header as aborted and an all-zero index entry as the smallest key. %s", read, of, atRead, otherwise(again)),
		"Counts are compared with Fisher's exact test because both sides are samples, PostgreSQL's with only 2 or 3 trials per cell. " +
			"Pages of one data set are not independent in either system.",
		"In the hint workload, rows are first read after the checkpoint, which sets their hint bits. With checksums and full-page " +
			"writes, both systems log FPI_FOR_HINT. With checksums alone the record has no image, so the torn page fails its checksum on " +
			"the first read. In other workloads VACUUM sets the hint bits before the checkpoint.",
		fmt.Sprintf("%s: tornpage has no such option; the trial gets the same effect by correcting the page's checksum.", ignoreChecksum),
		fmt.Sprintf("%s: both systems read a damaged page as zeros, skip its redo and start. They log the event, but later statements report no "+
			"error and the page's rows are lost (tornpage: %s).", zeroDamaged, zeroed),
		"A torn page mixes the data file at the checkpoint with the file after dirty pages were written without a checkpoint. tornpage" +
			" flushes its buffer pool; PostgreSQL was made to evict them by scanning another table with 128 buffers.",
		"Both systems scan the primary key leaf by leaf, so damage to the root is usually found only by the integrity check (latent). " +
			"tornpage searches the root to reach the first leaf and may meet the damage; PostgreSQL takes the first downlink.",
		alike(again),
	}
}

// otherwise says what the server's trials that end otherwise here come to.
func otherwise(again []twin) string {
	other, loud, deep := 0, 0, 0
	for _, t := range again {
		if t.there.outcome == t.here.Outcome {
			continue
		}
		other++
		switch {
		case t.here.Outcome == atRead && t.there.outcome == silent:
			loud++
		case t.here.Outcome == atRead && t.there.outcome == latent:
			deep++
		}
	}
	return fmt.Sprintf("Of PostgreSQL's trials repeated in tornpage, %d differ: %d give this error where PostgreSQL was silent, and %d where only its"+
		" integrity check found the damage.", other, loud, deep)
}

// alike says how like the torn pages are.
func alike(again []twin) string {
	same, near, of := 0, 0, 0
	for _, t := range again {
		if t.there.option != noOption {
			continue
		}
		of++
		switch {
		case t.differsBy() == 0:
			same++
		case t.differsBy() <= nearly:
			near++
		}
	}
	return fmt.Sprintf("The same tear changes exactly as many bytes as in PostgreSQL in %d of %d trials, and in %d more the difference is at most %d "+
		"bytes. These are bytes of LSNs, XIDs and checksums that happen to be equal.", same, of, near, nearly)
}
