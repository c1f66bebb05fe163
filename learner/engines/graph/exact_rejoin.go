package graph

import (
	"errors"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// Rejoin implements engine.Rejoiner. It restores two copies of all records: this server collects the records that it
// owns from all other servers. When all owners have done that, it drops the records that it does not own.
func (m *member) Rejoin(c *engine.Call) error {
	others, err := engine.NewOthers[[]record](c.Context, m.env.Peers)
	if err != nil {
		return err
	}
	others.Each(func(o *engine.Other[[]record]) error { return m.collect(c, o) })
	if engine.Recorded(m.env.Peers) && m.env.Peers.Releasing(c.Context) && others.Err() == nil {
		return m.releaseStrays(c, others)
	}
	return others.Err()
}

func (m *member) owns(r *record) bool { return m.env.Owns([]byte(r.name), replicas) }

// collect merges the records of another server that belong here. It also updates local records that
// this server does not own, so that they cannot outlive their tombstones.
func (m *member) collect(c *engine.Call, o *engine.Other[[]record]) error {
	for p := (page{more: true}); p.more; {
		var err error
		p, err = fetchPage(p.end, func(args ...[]byte) ([]byte, error) { return o.Call(c.Context, getRecords, args...) })
		if err != nil {
			return err
		}
		c.RLock()
		wanted := slices.DeleteFunc(p.records, func(r record) bool {
			return !m.own.lacks(&r) || m.own.entries[r.key()] == nil && !m.owns(&r)
		})
		c.Unlock()
		m.put(c, wanted, nil)
	}
	return nil
}

var errOwnerAway = errors.New("an owner of this server's nodes has not taken part")

// releaseStrays drops the records that belong on other servers. It sends them there first, because
// they may have arrived after their owners have collected.
func (m *member) releaseStrays(c *engine.Call, others *engine.Others[[]record]) error {
	for p := (page{more: true}); p.more; {
		p = m.ownPage(c, p.end)
		strays := slices.DeleteFunc(p.records, func(r record) bool { return m.owns(&r) })
		for _, r := range strays {
			owners, err := m.env.Peers.Owners(c.Context, []byte(r.name), replicas)
			if err != nil {
				return err
			}
			for _, owner := range owners {
				i := slices.IndexFunc(others.List, func(o *engine.Other[[]record]) bool { return o.ID == owner.ID })
				if i < 0 {
					return errOwnerAway
				}
				others.List[i].Data = append(others.List[i].Data, r)
			}
		}
		for _, o := range others.List {
			if len(o.Data) == 0 {
				continue
			}
			if _, err := o.Call(c.Context, putRecords, putArguments(o.Data, nil)...); err != nil {
				return err
			}
			o.Data = nil
		}
		m.put(c, nil, strays)
	}
	return nil
}
