package query

import (
	"regexp"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/types"
)

// advisoryName matches the functions that take or release one advisory lock.
var advisoryName = regexp.MustCompile(`^pg_(?:(try_)?advisory_(xact_)?lock|advisory_(unlock))(_shared)?$`)

// advisoryFunction has pg_advisory_lock and its relatives.
func advisoryFunction(name string) []overload {
	if name == "pg_advisory_unlock_all" {
		return signature(types.Void, func(x *execution, _ []row.Value) row.Value {
			return x.checked(row.NewText(""), x.ReleaseAdvisoryLocks())
		})
	}
	match := advisoryName.FindStringSubmatch(name)
	if match == nil {
		return nil
	}

	tries, endsWithTransaction, unlocks, shared := match[1] != "", match[2] != "", match[3] != "", match[4] != ""
	template := db.Stmt{Kind: db.AdvisoryLock, ForUpdate: !shared, NoWait: tries, ForSession: !endsWithTransaction}
	if unlocks {
		template = db.Stmt{Kind: db.AdvisoryUnlock, ForUpdate: !shared}
	}
	result := types.Void
	if tries || unlocks {
		result = types.Bool
	}

	call := func(x *execution, key []row.Value) row.Value {
		st := template
		st.Key = key

		// A statement that waits for the lock must not see what the holder commits meanwhile, so the snapshot comes first.
		r, err := x.Conn.ExecInSnapshot(&st)
		if !x.Check(err) {
			return row.Value{}
		}
		x.mayHoldAdvisoryLocks = x.mayHoldAdvisoryLocks || st.ForSession

		if unlocks && r.Count == 0 {
			x.Notice(pgerr.New(pgerr.Warning, "this session does not hold that advisory lock").WithSeverity("WARNING"))
		}
		if result == types.Void {
			return row.NewText("")
		}
		return row.NewBool(r.Count > 0)
	}
	return slices.Concat(signature(result, call, types.Int8), signature(result, call, types.Int4, types.Int4))
}

// ReleaseAdvisoryLocks releases the advisory locks of the session, but not those of its transaction.
func (c *Context) ReleaseAdvisoryLocks() error {
	if !c.mayHoldAdvisoryLocks { // connection pools call it to reset a session, even where no lock can be taken
		return nil
	}
	_, err := c.Conn.ExecInSnapshot(&db.Stmt{Kind: db.AdvisoryUnlock})
	c.mayHoldAdvisoryLocks = err != nil
	return err
}
