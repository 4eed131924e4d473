package checkers

const ownWritesCheck = "read-your-writes"

// sessionKey is a key, by its number in the index, as one client sees it.
type sessionKey struct {
	client int
	key    int32
}

// ownWrites checks that each read on a replica includes the latest commit that its own client has made to its keys.
func (c *Checker) ownWrites() Verdict {
	latest := map[sessionKey]int32{}
	judged := 0
	for _, i := range c.x.byCall {
		o := &c.x.h.Ops[i]
		if o.Outcome != Committed {
			continue
		}

		followsWrite := false
		for n, k := range c.x.keysOf(i) {
			write, wrote := latest[sessionKey{o.Client, k}]
			switch {
			case o.changesKeys():
				latest[sessionKey{o.Client, k}] = i
			case o.Kind != View || !wrote:
			case o.Token < c.x.lsnOf[write]:
				got := o.Results[n]
				return broken(ownWritesCheck, c.identities(i, write, c.x.writerOf(k, got)), "%s read %s from key %d on %s, and missed its own %s",
					c.describe(i), value(got), c.x.name[k], o.Host, c.describe(write)).onKey(c.x.name[k]).WithCount(judged+1, "read")
			default:
				followsWrite = true
			}
		}
		if followsWrite {
			judged++
		}
	}
	return holds(ownWritesCheck).WithCount(judged, "read")
}
