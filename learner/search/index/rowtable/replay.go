package rowtable

import "github.com/jubatus/jubatus-go/learner/engine"

// Superseded is called before a server of a cluster sets a row, and records the version that c
// replaces. If c replays the change, it reports whether another server has set the row since then:
// the older value must not replace the newer one.
func (t *Table) Superseded(c *engine.Call, id []byte) bool {
	owner, time := t.self, uint64(0) // time is the row's time + 1
	if row, ok := t.Find(id); ok {
		v := t.versions.at(row)
		owner, time = t.owners[v.owner()], v.clock()+1
	}
	if owner == t.self {
		time = 0 // other servers may not have received this version
	}
	// The server can have another address when it replays the change.
	self, _ := c.Bytes(func() ([]byte, error) { return []byte(t.self), nil })
	replaced, err := c.Number(func() (uint64, error) { return time, nil })
	return err == nil && time > replaced && owner != string(self)
}
