package linear

import (
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// change tracks a feature of a shared table that was trained since the last
// MIX. The weights of the feature are the sums of base and diff. The weights of
// other features are their base.
type change struct {
	base weights // what all servers have in common
	diff weights // what this server has learned since the last MIX
	sent weights // the diff as sent by Diff, during a MIX
}

// change returns the change of a feature, or nil if there is none.
func (t *Linear) change(n number) *change {
	if int(n) < len(t.changes) {
		return t.changes[n]
	}
	return nil
}

func (t *Linear) setChange(n number, c *change) {
	for len(t.changes) <= int(n) {
		t.changes = append(t.changes, nil)
	}
	t.changes[n] = c
	t.changed = append(t.changed, n)
}

// ensureChange returns the change of a feature and creates it if necessary.
func (t *Linear) ensureChange(n number) *change {
	c := t.change(n)
	if c == nil {
		f := t.features.at(n)
		c = &change{base: f.weights}
		f.weights = f.clone()
		t.setChange(n, c)
	}
	return c
}

// setSum sets the diff of an entry so that base and diff add up to a value.
func (t *Linear) setSum(n number, l Label, v value) {
	base, _ := t.ensureChange(n).base.get(l)
	t.setDiff(n, l, value{v.weight - base.weight, v.variance - base.variance})
}

// setDiff sets an entry of the diff.
func (t *Linear) setDiff(n number, l Label, diff value) {
	c := t.ensureChange(n)
	t.set(&c.diff, l, diff)
	base, _ := c.base.get(l)
	t.assign(t.features.at(n), l, base.plus(diff))
}

// sum sets an entry to the sum of its base and its diff, or removes it if it
// has neither.
func (t *Linear) sum(n number, l Label) {
	f, c := t.features.at(n), t.changes[n]
	base, inBase := c.base.get(l)
	diff, inDiff := c.diff.get(l)
	if inBase || inDiff {
		t.assign(f, l, base.plus(diff))
	} else {
		t.remove(f, l)
	}
}

// Version returns the number of diffs that have been put.
func (t *Linear) Version() uint64 { return t.version }

// ResetVersion sets the version to 0, as for a new epoch.
func (t *Linear) ResetVersion() { t.version = 0 }

// Diff appends what was learned since the last MIX and marks it as sent:
//
//	[count, [[[feature, [[label, [weight, variance, 0.0]]…]]…], [version]]]
//
// The cost is proportional to the size of the diff.
func (t *Linear) Diff(b []byte) []byte {
	count := 0
	for _, n := range t.changed {
		if len(t.changes[n].diff.labels) > 0 {
			count++
		}
	}
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendUint(b, 1)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendArrayHeader(b, count)
	for _, n := range t.changed {
		c := t.changes[n]
		c.sent = c.diff.clone()
		if len(c.diff.labels) == 0 {
			continue
		}
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendRaw(b, t.features.at(n).key)
		b = mpack.AppendArrayHeader(b, len(c.diff.labels))
		for i, l := range c.diff.labels {
			b = mpack.AppendArrayHeader(b, 2)
			b = mpack.AppendRaw(b, t.Name(l))
			b = appendValue(b, c.diff.at(i))
		}
	}
	b = mpack.AppendArrayHeader(b, 1)
	return mpack.AppendUint(b, t.version)
}

// AppendCompact is like Diff, in the compact format. If there are many entries, it rounds
// them.
func (t *Linear) AppendCompact(b []byte) []byte {
	entries := 0
	for _, n := range t.changed {
		entries += len(t.changes[n].diff.labels)
	}
	var (
		c       columns
		names   []string
		numbers = make([]uint32, len(t.labels.slots)) // by label: 1 + its index in names, or 0
	)
	for _, n := range t.changed {
		change := t.changes[n]
		change.sent = change.diff.clone()
		if len(change.diff.labels) == 0 {
			continue
		}
		c.feature(t.features.at(n).key, len(change.diff.labels))
		for i, l := range change.diff.labels {
			if numbers[l] == 0 {
				names = append(names, t.Name(l))
				numbers[l] = uint32(len(names))
			}
			v := change.diff.at(i)
			if entries > exactEntries {
				base, _ := change.base.get(l)
				v = value{roundWeight(v.weight), roundVariance(v.variance, base.variance+v.variance)}
			}
			c.entry(numbers[l]-1, v.weight, v.variance)
		}
	}
	return c.append(b, names, 1, t.version)
}

// Requeue marks the diff as not sent, so that the next Put leaves all of it for
// the next MIX.
func (t *Linear) Requeue() {
	for _, n := range t.changed {
		t.changes[n].sent = weights{}
	}
}
