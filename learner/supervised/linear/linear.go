// Package linear stores the weights of the original's linear methods, such as PA and AROW, by feature and label.
package linear

import (
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
)

// Options configure a Linear.
type Options struct {
	// Shared reports whether the table is mixed with those of other servers. It
	// then tracks what it has learned since the last MIX.
	Shared bool
	// CompatibilityMode reports whether the cluster may include servers of the original. The table
	// is then mixed by the original's rules.
	CompatibilityMode bool
	// Variance reports whether every weight has a variance, which is 1 for
	// missing entries. Otherwise, all variances are 0.
	Variance bool
	// MaxStep is the largest change of a weight. Steps with a larger one are
	// skipped. The default is finite.Limit.
	MaxStep float64
}

// Linear is the table of the weights of a linear model: a weight and a variance
// for each pair of feature and label that has been trained. Labels are
// registered separately and may have no weights.
//
// In a shared table, a weight is the sum of the base, which all servers have in
// common, and the diff, which this server has learned since the last MIX.
//
// Methods that change the table need exclusive access; the others may be called
// concurrently.
type Linear struct {
	options   Options             // never changes, so NewFold can read it without a lock
	width     int                 // the values per entry: 2 with variances, 1 without
	unlearner unlearner.Unlearner // nil for none
	linearState
}

// linearState is what a table has learned. Clear and Unpack replace it as a whole.
type linearState struct {
	labels      *registry
	firstLabels []Label // the list 0, 1, 2, …, shared by the features that have all those labels
	features    *features
	skipped     uint64 // the number of steps skipped because they would have made weights extreme

	// The remaining fields are only used in shared tables.
	version uint64
	changes []*change // by feature; nil for an unchanged feature
	changed []number  // the features that have a change
}

// NewLinear returns an empty table.
func NewLinear(o Options) *Linear {
	if o.MaxStep == 0 {
		o.MaxStep = finite.Limit
	}
	t := &Linear{options: o, width: 1, linearState: linearState{labels: newRegistry(), features: newFeatures()}}
	if o.Variance {
		t.width = 2
	}
	return t
}

// SetUnlearner sets the unlearner that decides which labels of a mixed diff to
// accept.
func (t *Linear) SetUnlearner(u unlearner.Unlearner) { t.unlearner = u }

// Len returns the number of features with weights.
func (t *Linear) Len() int { return t.features.active }

// Labels returns the number of labels.
func (t *Linear) Labels() int { return len(t.labels.byName) }

// Listing returns the labels in the order in which they are listed and in
// which ties are broken. The caller must not change it.
func (t *Linear) Listing() []Label { return t.labels.list() }

// Name returns the name of a label.
func (t *Linear) Name(l Label) string { return t.labels.slots[l].name }

// Find returns the label with a name, or NoLabel.
func (t *Linear) Find(name []byte) Label {
	if l, ok := t.labels.byName[string(name)]; ok {
		return l
	}
	return NoLabel
}

// Register returns the label with a name and reports whether it is new.
func (t *Linear) Register(name []byte) (Label, bool) {
	if l, ok := t.labels.byName[string(name)]; ok {
		return l, false
	}
	return t.labels.add(string(name)), true
}

// Delete removes a label with all its weights and reports whether it existed.
func (t *Linear) Delete(name []byte) bool {
	l, ok := t.labels.byName[string(name)]
	if !ok {
		return false
	}
	for _, f := range t.features.all() {
		t.remove(f, l)
	}
	for _, n := range t.changed {
		c := t.changes[n]
		c.base.remove(l)
		c.diff.remove(l)
		c.sent.remove(l)
	}
	t.labels.remove(l)
	if unused := t.features.count - t.features.active; unused > 4*featureBlock && unused > t.features.active {
		t.compact()
	}
	return true
}

// remove removes the entry of a feature for a label, if it has one.
func (t *Linear) remove(f *feature, l Label) {
	if had := len(f.labels) > 0; had {
		f.weights.remove(l)
		if len(f.labels) == 0 {
			t.features.active--
		}
	}
}

// compact frees the memory of features without weights.
func (t *Linear) compact() {
	old := *t
	t.features, t.changes, t.changed = newFeatures(), nil, nil
	t.features.active = old.features.active
	for n, f := range old.features.all() {
		key := []byte(f.key)
		moved := t.features.intern(t.features.index.Print(key), key)
		t.features.at(moved).weights = f.weights
		if c := old.change(n); c != nil {
			t.setChange(moved, c)
		}
	}
}

// Clear removes everything except the version.
func (t *Linear) Clear() {
	fresh := NewLinear(t.options)
	fresh.version = t.version
	t.linearState = fresh.linearState
}

// Value returns an entry's weight and variance, and reports whether it exists.
func (t *Linear) Value(key []byte, l Label) (weight, variance float64, ok bool) {
	v, ok := t.features.at(t.find(key)).get(l)
	return v.weight, v.variance, ok
}

// Weight returns the weight of feature i of the vector with the scores s for a
// label, which may be NoLabel. It is 0 if there is none.
func (t *Linear) Weight(s *Scores, i int, l Label) float64 {
	v, _ := t.features.at(s.features[i]).get(l)
	return v.weight
}

// find returns the number of a feature, which may be unknown.
func (t *Linear) find(key []byte) number { return t.features.find(t.features.index.Print(key)) }

// Status reports the table's keys of get_status.
func (t *Linear) Status(set func(key, value string)) {
	features := t.Len()
	kind := "local_storage"
	if t.options.Shared {
		kind = "local_storage_mixture"
		diffs := 0
		for _, n := range t.changed {
			c := t.changes[n]
			if len(c.diff.labels) > 0 {
				diffs++
			}
			if !t.options.Variance && len(c.base.labels) == 0 && len(c.diff.labels) > 0 {
				features--
			}
		}
		set("num_features_diff", strconv.Itoa(diffs))
		set("model_version", strconv.FormatUint(t.version, 10))
	}
	set("num_features", strconv.Itoa(features))
	set("num_classes", strconv.Itoa(t.Labels()))
	set("storage", kind)
	if t.skipped > 0 {
		set("num_skipped_steps", strconv.FormatUint(t.skipped, 10))
	}
}
