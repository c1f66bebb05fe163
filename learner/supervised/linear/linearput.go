package linear

import (
	"cmp"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/keyindex"
	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Put adds a mixed diff to the base, if it is of the table's version. Put then removes what was
// sent from the diff and keeps what was learned since. If the mixed diff lacks any entry that was
// sent, it was made without this server's diff, and nothing is removed.
func (t *Linear) Put(r *mpack.Reader) (ok bool, err error) {
	d, err := parseDiff(r)
	if err != nil {
		return false, err
	}
	if !t.options.Shared || d.version != t.version {
		return false, nil
	}
	if t.unlearner != nil {
		for _, e := range d.entries {
			t.unlearner.Touch([]byte(d.labels[e.label]))
		}
	}
	numbers := t.findAll(d.features)
	if !t.arrived(&d, numbers) {
		t.Requeue()
	}
	labels := make([]Label, len(d.labels))
	for i := range labels {
		labels[i] = NoLabel
	}
	i := 0
	for key, entries := range d.all {
		if entries = t.translate(&d, entries, labels); len(entries) > 0 {
			if numbers[i] == unknown {
				numbers[i] = t.features.intern(t.features.index.Print(key), key)
			}
			if !t.putFeature(numbers[i], entries) {
				for _, e := range entries {
					t.putEntry(numbers[i], Label(e.label), value{e.value[0], e.value[1]})
				}
			}
		}
		i++
	}
	// Features without a diff no longer need a change.
	kept := t.changed[:0]
	for _, n := range t.changed {
		if c := t.changes[n]; len(c.diff.labels) > 0 {
			c.sent = weights{}
			kept = append(kept, n)
		} else {
			t.features.at(n).weights = c.base
			t.changes[n] = nil
		}
	}
	t.changed = kept
	t.version++
	return true, nil
}

// findAll returns the numbers of the features, which may be unknown.
func (t *Linear) findAll(features []diffFeature) []number {
	var (
		prints [batch]keyindex.Print
		lines  prefetch.Lines
	)
	numbers := make([]number, 0, len(features))
	for some := range slices.Chunk(features, batch) {
		for i, f := range some {
			prints[i] = t.features.index.Print(f.key)
		}
		t.features.index.Prefetch(&lines, prints[:len(some)])
		for _, print := range prints[:len(some)] {
			numbers = append(numbers, t.features.find(print))
		}
	}
	return numbers
}

// arrived reports whether a mixed diff contains all entries that were sent.
func (t *Linear) arrived(d *linearDiff, numbers []number) bool {
	missing := 0
	for _, n := range t.changed {
		missing += len(t.changes[n].sent.labels)
	}
	if missing == 0 {
		return true
	}
	labels := make([]Label, len(d.labels))
	for i, name := range d.labels {
		labels[i] = t.Find([]byte(name))
	}
	i := 0
	for _, entries := range d.all {
		if c := t.change(numbers[i]); c != nil {
			for _, e := range entries {
				if _, ok := c.sent.find(labels[e.label]); ok {
					missing--
				}
			}
		}
		i++
	}
	return missing <= 0
}

// translate replaces the labels of entries by the table's own, which it registers if
// necessary. It removes entries that are not finite, from servers of the original, and those of
// labels that the unlearner has removed.
func (t *Linear) translate(d *linearDiff, entries []diffEntry, labels []Label) []diffEntry {
	kept := entries[:0]
	for _, e := range entries {
		if !e.value.finite() {
			continue
		}
		l := labels[e.label]
		if l == NoLabel {
			name := []byte(d.labels[e.label])
			if t.unlearner != nil && !t.unlearner.Has(name) {
				continue
			}
			l, _ = t.Register(name)
			labels[e.label] = l
		}
		kept = append(kept, diffEntry{uint32(l), e.value})
	}
	return kept
}

// putFeature adds the entries of a feature to the base, if this is simple: nothing has been
// learned about the feature since the diff was sent, and no entry disappears. Otherwise, it
// changes nothing and returns false.
func (t *Linear) putFeature(n number, entries []diffEntry) bool {
	f, c := t.features.at(n), t.change(n)
	if c == nil {
		before := len(f.labels)
		if !t.merge(&f.weights, entries) {
			return false
		}
		if before == 0 {
			t.features.active++
		}
		return true
	}
	if len(f.labels) == 0 || !slices.Equal(c.diff.labels, c.sent.labels) || !slices.Equal(c.diff.values, c.sent.values) {
		return false
	}
	missing := len(c.sent.labels)
	for _, e := range entries {
		if _, ok := c.sent.find(Label(e.label)); ok {
			missing--
		}
	}
	if missing != 0 || !t.merge(&c.base, entries) {
		return false
	}
	c.diff, c.sent = weights{}, weights{}
	return true
}

// merge adds entries to weights. If one of them would disappear, or is there twice, merge
// changes nothing and returns false.
func (t *Linear) merge(w *weights, entries []diffEntry) bool {
	const few = 64
	var memory [few]diffEntry
	added := memory[:0]
	for _, e := range entries {
		old, ok := w.get(Label(e.label))
		if t.void(old.plus(value{e.value[0], e.value[1]})) {
			return false
		}
		if !ok {
			added = append(added, e)
		}
	}
	byLabel := func(a, b diffEntry) int { return cmp.Compare(a.label, b.label) }
	if !slices.IsSortedFunc(added, byLabel) {
		slices.SortFunc(added, byLabel)
	}
	for i := 1; i < len(added); i++ {
		if added[i-1].label == added[i].label {
			return false
		}
	}
	for _, e := range entries {
		if i, ok := w.find(Label(e.label)); ok {
			w.setAt(i, w.at(i).plus(value{e.value[0], e.value[1]}))
		}
	}
	if len(added) > 0 {
		t.insertAll(w, added)
	}
	return true
}

// insertAll inserts entries, which are sorted by label.
func (t *Linear) insertAll(w *weights, added []diffEntry) {
	old, i := *w, len(w.labels)
	n := i + len(added)
	*w = weights{make([]Label, n), make([]float64, t.width*n)}
	for at := n - 1; at >= 0; at-- {
		if last := len(added) - 1; last >= 0 && (i == 0 || Label(added[last].label) > old.labels[i-1]) {
			e := added[last]
			w.labels[at] = Label(e.label)
			w.setAt(at, value{e.value[0], e.value[1]})
			added = added[:last]
			continue
		}
		i--
		w.labels[at] = old.labels[i]
		w.setAt(at, old.at(i))
	}
	if int(w.labels[n-1]) == n-1 { // the feature has all of the first n labels
		w.labels = t.first(n)
	}
}

// putEntry adds an entry of a mixed diff to the base. A base of zeros is
// removed.
//
// If a variance has changed since the diff was sent, the new one is scaled by
// the same factor, so that it stays positive.
func (t *Linear) putEntry(n number, l Label, v value) {
	f, c := t.features.at(n), t.change(n)
	if c == nil {
		old, _ := f.get(l)
		if base := old.plus(v); t.void(base) {
			t.remove(f, l)
		} else {
			t.assign(f, l, base)
		}
		return
	}
	old, known := c.base.get(l)
	base := old.plus(v)
	void := t.void(base)
	if void {
		c.base.remove(l)
	} else {
		t.set(&c.base, l, base)
	}
	if diff, ok := c.diff.get(l); ok {
		sent, ok := c.sent.get(l)
		before := old.variance + sent.variance
		if !known && !ok {
			before = 1
		}
		if ok && same(diff.weight, sent.weight) && same(diff.variance, sent.variance) {
			c.diff.remove(l)
		} else {
			now, _ := f.get(l)
			diff = value{diff.weight - sent.weight, ratio(now.variance, before)}
			if !void {
				diff.variance = float64(base.variance*diff.variance) - base.variance
			}
			t.set(&c.diff, l, diff)
		}
	}
	t.sum(n, l)
}

// same reports whether a and b are equal or both NaN.
func same(a, b float64) bool { return a == b || a != a && b != b }

// ratio returns the factor by which a variance has changed, or 1 if it is
// undefined.
func ratio(now, before float64) float64 {
	if q := now / before; q > 0 && !math.IsInf(q, 0) {
		return q
	}
	return 1
}
