package burst

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Results are computed when they are needed. A request for them therefore locks
// the model for reading first, and for writing only if something is not current.

// find locks the model and returns a keyword with current results, or nil if
// there is none.
func (b *Burst) find(c *engine.Call, name []byte) *keyword {
	c.RLock()
	k := b.byName[string(name)]
	if k != nil && k.dirty {
		c.Unlock()
		c.Lock()
		if k = b.byName[string(name)]; k != nil && k.dirty {
			k.recompute(&b.options, b.automaton)
		}
	}
	return k
}

// lockCurrent locks the model with all results current, and with all keywords
// assigned.
func (b *Burst) lockCurrent(c *engine.Call) {
	c.RLock()
	if b.unassigned() || slices.ContainsFunc(b.keywords, func(k *keyword) bool { return k.dirty }) {
		c.Unlock()
		c.Lock()
		b.assign()
		b.recompute()
	}
}

// moment identifies a window: the newest one or the newest that contains a
// position.
type moment struct {
	newest bool
	pos    float64
}

func readMoment(d *mpack.Decoder, newest bool) moment {
	if newest {
		return moment{newest: true}
	}
	return moment{pos: d.Float64()}
}

// result returns the window of a keyword, or nil if there is none.
func (m moment) result(k *keyword, o *options) *result {
	if !m.newest {
		return k.at(o, m.pos)
	}
	if len(k.results) == 0 {
		return nil
	}
	return &k.results[0]
}

// inBurst reports whether the moment is in a burst.
func (m moment) inBurst(r *result, o *options) bool {
	if m.newest {
		return r.weights[o.batches-1] > 0
	}
	return r.weights[o.batch(r.start, m.pos)] > 0
}

// getResult returns a window of a keyword.
func (b *Burst) getResult(c *engine.Call, newest bool) error {
	d := mpack.Decode(&c.Args)
	name, m := d.Raw(), readMoment(d, newest)
	if err := d.Err(); err != nil {
		return err
	}
	if k := b.find(c, name); k != nil {
		if r := m.result(k, &b.options); r != nil {
			c.Out = r.append(c.Out)
			return nil
		}
	}
	none := result{window: window{start: -1}}
	c.Out = none.append(c.Out)
	return nil
}

// getBursts returns {keyword: window} for the locally processed keywords that are in a burst.
func (b *Burst) getBursts(c *engine.Call, newest bool) error {
	d := mpack.Decode(&c.Args)
	m := readMoment(d, newest)
	if err := d.Err(); err != nil {
		return err
	}
	b.lockCurrent(c)
	burst := func(k *keyword) *result {
		if r := m.result(k, &b.options); r != nil && k.processed && m.inBurst(r, &b.options) {
			return r
		}
		return nil
	}
	n := 0
	for _, k := range b.keywords {
		if burst(k) != nil {
			n++
		}
	}
	c.Out = mpack.AppendMapHeader(c.Out, n)
	for _, k := range b.keywords {
		if r := burst(k); r != nil {
			c.Out = mpack.AppendRaw(c.Out, k.name)
			c.Out = r.append(c.Out)
		}
	}
	return nil
}

// append appends a result as clients get it: [start, [[all, relevant, weight]…]].
func (r *result) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendFloat64(b, r.start)
	return r.appendBatches(b)
}
