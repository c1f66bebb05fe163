package adaptive

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

var (
	_ engine.Mixable  = (*Table)(nil)
	_ engine.Requeuer = (*Table)(nil)
)

// change tracks a feature of a shared table from which the server has learned
// since the last MIX.
type change struct {
	base    weights // what all servers have in common
	learned float64 // the squared gradients since the last MIX, by which a MIX weights this server
	more    bool    // whether the row has learned more since the last Diff
	sent    part    // what the last Diff has sent
}

// part is what a server, or several, have learned about a feature.
type part struct {
	weights         // how the weights and the sum of squared gradients change
	learned float64 // the weight of this part in a MIX
}

// track returns the change of a row that is about to be learned from.
func (t *Table) track(n uint32) *change {
	c := t.change(n)
	if c == nil {
		c = &change{base: t.at(n).clone()}
		t.setChange(n, c)
	}
	c.more = true
	return c
}

func (t *Table) change(n uint32) *change {
	if int(n) < len(t.changes) {
		return t.changes[n]
	}
	return nil
}

func (t *Table) setChange(n uint32, c *change) {
	if int(n) >= len(t.changes) {
		t.changes = append(t.changes, make([]*change, t.rows-len(t.changes))...)
	}
	t.changes[n] = c
	t.changed = append(t.changed, n)
}

// since returns what a row has learned since the last MIX.
func (c *change) since(r *row, base *cellIndex) part {
	base.reset(&c.base)
	p := part{weights{make([]cell, 0, len(r.cells)), float32(min(c.learned, mostSeen))}, c.learned}
	for _, now := range r.cells {
		if x := now.weight - base.weight(now.label); x != 0 || base.find(now.label) == nil {
			p.cells = append(p.cells, cell{now.label, x})
		}
	}
	return p
}

// Version implements engine.Mixable.
func (t *Table) Version() uint64 { return t.version }

// ResetVersion sets the version to 0, as for a new epoch.
func (t *Table) ResetVersion() { t.version = 0 }

// Diff implements engine.Mixable. The format is that of diff.append.
func (t *Table) Diff(b []byte) []byte {
	t.waiting = true
	d := diff{version: t.version, scale: t.scale, weight: t.scale.seen, features: make([]feature, 0, len(t.changed))}
	var index cellIndex
	for _, n := range t.changed {
		c, r := t.changes[n], t.at(n)
		c.more = false
		c.sent = c.since(r, &index)
		d.features = append(d.features, feature{[]byte(r.key), c.sent})
	}
	d.labels = t.labels.names
	return d.append(b)
}

// Requeue implements engine.Requeuer.
func (t *Table) Requeue() {
	t.waiting = false
	for _, n := range t.changed {
		c := t.changes[n]
		c.sent, c.more = part{}, true
	}
}

// Put implements engine.Mixable. If a feature that was sent is missing from the
// result, the result does not contain this server's diff, which then stays for the
// next MIX.
func (t *Table) Put(r *mpack.Reader) (ok bool, err error) {
	d, err := readDiff(r)
	if err != nil {
		return false, err
	}
	if !t.shared || d.version != t.version {
		return false, nil
	}
	if !t.waiting || !t.contributed(&d) {
		t.Requeue()
	}
	t.dropSent()
	numbers := make([]Label, len(d.labels))
	if t.unlearner != nil {
		for _, name := range d.labels {
			t.unlearner.Touch([]byte(name))
		}
	}
	for i, name := range d.labels {
		numbers[i] = NoLabel
		if t.unlearner == nil || t.unlearner.Has([]byte(name)) {
			numbers[i] = t.Register([]byte(name))
		}
	}
	var index cellIndex
	for _, f := range d.features {
		n := t.intern(t.index.Print(f.key), f.key)
		r := t.at(n)
		base := &r.weights
		if c := t.change(n); c != nil {
			base = &c.base
		}
		base.seen = min(base.seen+f.seen, mostSeen)
		index.reset(base)
		for _, x := range f.cells {
			if l := numbers[x.label]; l != NoLabel {
				index.add(l, x.weight)
			}
		}
	}
	t.settle()
	if d.weight > 0 {
		t.scale = d.scale
	}
	t.waiting = false
	t.version++
	return true, nil
}

// contributed reports whether a result has all features that were sent.
func (t *Table) contributed(d *diff) bool {
	missing := 0
	for _, n := range t.changed {
		if t.changes[n].sent.learned > 0 {
			missing++
		}
	}
	for _, f := range d.features {
		if c := t.change(t.find(f.key)); c != nil && c.sent.learned > 0 {
			missing--
		}
	}
	return missing <= 0
}

// dropSent reduces the changes to what was learned since the last Diff. The rest
// is in the result that is about to be added to the base.
func (t *Table) dropSent() {
	var base, sent cellIndex
	for _, n := range t.changed {
		r, c := t.at(n), t.changes[n]
		if !c.more {
			continue
		}
		c.learned = max(c.learned-c.sent.learned, smallest)
		base.reset(&c.base)
		sent.reset(&c.sent.weights)
		for i := range r.cells {
			x := &r.cells[i]
			x.weight -= base.weight(x.label) + sent.weight(x.label)
		}
	}
}

// settle adds what is left of the changes to the new base.
func (t *Table) settle() {
	var index cellIndex
	t.changed = slices.DeleteFunc(t.changed, func(n uint32) bool {
		r, c := t.at(n), t.changes[n]
		if !c.more {
			r.weights, t.changes[n] = c.base, nil
			return true
		}
		later := r.cells
		r.weights = c.base.clone()
		r.seen = min(r.seen+float32(min(c.learned, mostSeen)), mostSeen)
		index.reset(&r.weights)
		for _, x := range later {
			index.add(x.label, x.weight)
		}
		c.sent = part{}
		return false
	})
}
