package rowtable

import "github.com/jubatus/jubatus-go/learner/engine"

// stampedMark stands in place of the server's name in the record of a change that has a stamp.
const stampedMark = "@"

// Superseded is called before a server of a cluster sets or removes a row, and records the place of c among the changes of
// that row. If c replays the change, it reports whether the row has had a later one, which the replay must not undo.
//
// The record has the change's stamp, or else the server's name and the version that the change replaces.
func (t *Table) Superseded(c *engine.Call, id []byte) bool {
	name := t.self
	if t.stamping {
		name = stampedMark
	}
	// The server can have another address when it replays the change.
	recorded, _ := c.Bytes(func() ([]byte, error) { return []byte(name), nil })
	if string(recorded) != stampedMark {
		t.stamp = 0
		return t.replacedByOther(c, id, string(recorded))
	}

	stamp, _ := c.Number(func() (uint64, error) { return t.nextStamp(id), nil })
	t.stamp = min(stamp, maxClock-1)
	return t.ChangedLater(id)
}

// replacedByOther is Superseded for a change without a stamp, which the server with the name self has made. It can only
// recognize later changes that another server has shared.
func (t *Table) replacedByOther(c *engine.Call, id []byte, self string) bool {
	owner, time := t.self, uint64(0) // time is the row's time + 1
	if row, ok := t.Find(id); ok {
		v := t.versions.at(row)
		owner, time = t.owners[v.owner()], v.clock()+1
	}
	if owner == t.self {
		time = 0 // other servers may not have received this version
	}
	replaced, err := c.Number(func() (uint64, error) { return time, nil })
	return err == nil && time > replaced && owner != self
}
