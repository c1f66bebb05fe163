// Package adaptive has the linear models of editions 1 and 2 of the method adaptive; package stacked has edition 3.
//
// The models choose their own learning rates: one for each feature, which falls as the feature is learned from (AdaGrad;
// Duchi, Hazan, Singer 2011). Nothing has to be configured, and servers that share their weights through MIX count for each
// feature by how much they have learned about it.
package adaptive

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/kernels/keyindex"
)

// Table is the table of weights by feature and label. Only weights that have
// been learned are stored.
//
// Methods that change the table need exclusive access; the others may be called
// concurrently.
type Table struct {
	shared    bool                // whether the table is mixed with those of other servers
	unlearner unlearner.Unlearner // decides which labels of a MIX to accept; nil for all

	labels labels
	index  *keyindex.Index
	blocks []*[blockRows]row
	rows   int // the number of rows in use, including row 0, which stands for unknown features
	scale  scale

	skipped uint64 // data that were too large to learn from

	// The following fields are only used in shared tables.
	version uint64
	changes []*change // by row; nil for an unchanged row
	changed []uint32  // the rows that have a change
	waiting bool      // whether the next Put may contain what was sent
}

const (
	blockRows = 1 << 10
	unknown   = 0 // the row of unknown features
)

// row holds a feature and its weights.
type row struct {
	key string
	weights
}

// weights are the weights of a feature. Its learning rate is 1/√seen, where seen
// is the sum of the squared gradients.
type weights struct {
	cells []cell
	seen  float32
}

// cell is the weight for a label.
type cell struct {
	label  Label
	weight float32
}

// Label is the number of a label in a Table.
type Label uint32

// NoLabel means no label.
const NoLabel = ^Label(0)

// New returns an empty table. A shared one tracks what it learns for the next
// MIX.
func New(shared bool) *Table {
	t := &Table{shared: shared, labels: labels{byName: map[string]Label{}}, index: keyindex.New(), scale: newScale()}
	t.append("")
	return t
}

// SetUnlearner sets the unlearner that decides which labels of a mixed diff to
// accept.
func (t *Table) SetUnlearner(u unlearner.Unlearner) { t.unlearner = u }

func (t *Table) at(n uint32) *row { return &t.blocks[n/blockRows][n%blockRows] }

// append adds a row and returns its number.
func (t *Table) append(key string) uint32 {
	n := uint32(t.rows)
	if n%blockRows == 0 {
		t.blocks = append(t.blocks, new([blockRows]row))
	}
	t.rows++
	t.at(n).key = key
	return n
}

// intern returns the row of a feature and adds one if there is none.
func (t *Table) intern(print keyindex.Print, key []byte) uint32 {
	if n, ok := t.index.Lookup(print); ok {
		return n
	}
	n := t.append(string(key))
	t.index.Add(print, n)
	return n
}

func (t *Table) find(key []byte) uint32 {
	n, _ := t.index.Lookup(t.index.Print(key))
	return n
}

// find returns the index of a label, or -1.
func (w *weights) find(l Label) int {
	for i := range w.cells {
		if w.cells[i].label == l {
			return i
		}
	}
	return -1
}

// of returns the weight for a label.
func (w *weights) of(l Label) float32 {
	if i := w.find(l); i >= 0 {
		return w.cells[i].weight
	}
	return 0
}

func (w *weights) remove(l Label) {
	w.cells = slices.DeleteFunc(w.cells, func(c cell) bool { return c.label == l })
}

func (w weights) clone() weights { return weights{slices.Clone(w.cells), w.seen} }

// labels assigns numbers to labels. The numbers of deleted labels are reused.
type labels struct {
	byName  map[string]Label
	names   []string
	free    []Label
	listing atomic.Pointer[[]Label] // sorted by name, or nil if not computed
}

func (s *labels) register(name []byte) Label {
	if l, ok := s.byName[string(name)]; ok {
		return l
	}
	l := Label(len(s.names))
	if n := len(s.free); n > 0 {
		l, s.free = s.free[n-1], s.free[:n-1]
	} else {
		s.names = append(s.names, "")
	}
	s.names[l] = string(name)
	s.byName[s.names[l]] = l
	if p := s.listing.Load(); p != nil {
		at, _ := slices.BinarySearchFunc(*p, s.names[l], func(l Label, name string) int { return strings.Compare(s.names[l], name) })
		list := slices.Insert(*p, at, l)
		s.listing.Store(&list)
	}
	return l
}

// Listing returns all labels in the order of their names. The caller must not
// change the list.
func (t *Table) Listing() []Label {
	s := &t.labels
	if p := s.listing.Load(); p != nil {
		return *p
	}
	list := slices.SortedFunc(maps.Values(s.byName), func(a, b Label) int { return strings.Compare(s.names[a], s.names[b]) })
	s.listing.Store(&list)
	return list
}

// Name returns the name of a label.
func (t *Table) Name(l Label) string { return t.labels.names[l] }

// Find returns the label with a name, or NoLabel.
func (t *Table) Find(name []byte) Label {
	if l, ok := t.labels.byName[string(name)]; ok {
		return l
	}
	return NoLabel
}

// Register returns the label with a name and adds it if there is none.
func (t *Table) Register(name []byte) Label { return t.labels.register(name) }

// Delete removes a label with its weights and reports whether it existed.
func (t *Table) Delete(name []byte) bool {
	l, ok := t.labels.byName[string(name)]
	if !ok {
		return false
	}
	for n := range uint32(t.rows) {
		t.at(n).remove(l)
	}
	for _, n := range t.changed {
		t.changes[n].base.remove(l)
		t.changes[n].sent.remove(l)
	}
	delete(t.labels.byName, string(name))
	t.labels.names[l] = ""
	t.labels.free = append(t.labels.free, l)
	t.labels.listing.Store(nil)
	return true
}

// Clear removes everything except the version.
func (t *Table) Clear() {
	fresh := New(t.shared)
	fresh.version = t.version
	t.replace(fresh)
}

func (t *Table) replace(by *Table) {
	t.labels.byName, t.labels.names, t.labels.free = by.labels.byName, by.labels.names, by.labels.free
	t.labels.listing.Store(nil)
	t.index, t.blocks, t.rows, t.scale = by.index, by.blocks, by.rows, by.scale
	t.skipped, t.version, t.changes, t.changed, t.waiting = by.skipped, by.version, by.changes, by.changed, false
}

// Status reports the table's keys of get_status.
func (t *Table) Status(set func(key, value string)) {
	number := func(key string, n uint64) { set(key, strconv.FormatUint(n, 10)) }
	weights := 0
	for n := range uint32(t.rows) {
		weights += len(t.at(n).cells)
	}
	number("num_features", uint64(t.rows-1))
	number("num_classes", uint64(len(t.labels.byName)))
	number("num_weights", uint64(weights))
	number("skipped_too_large", t.skipped)
	if t.shared {
		number("num_features_diff", uint64(len(t.changed)))
		number("model_version", t.version)
	}
	set("storage", "adaptive")
}

// finite reports whether x is neither infinite nor NaN.
func finite(x float64) bool { return math.Abs(x) <= math.MaxFloat64 }
