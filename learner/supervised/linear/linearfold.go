package linear

import (
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/kernels/numbering"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// LinearFold accumulates diffs of a Linear. Weights become the average over the
// servers that have learned about the feature, where missing entries count as 0,
// and variances the smallest. Only diffs of the newest version are used.
//
// The original averages over all servers. That makes the weights of rare features,
// which few servers have learned about, too small.
type LinearFold struct {
	compatibilityMode bool // whether to average as the original does
	diffs             int  // the number of diffs in the sum
	count             uint64
	version           uint64
	labels            *numbering.Numbering
	keys              *numbering.Numbering
	features          []foldFeature // by the numbers of their keys
	places            []int         // by label, while a feature's entries are added: the index of its cell + 1
}

type foldFeature struct {
	servers uint64 // the number of servers that the weights are the average of
	round   int    // the last diff that had the feature
	cells   []foldCell
}

type foldCell struct {
	label uint32
	round int
	value triple
}

// NewFold returns an empty accumulator.
func (t *Linear) NewFold() engine.Fold { return newLinearFold(t.options.CompatibilityMode, 0) }

func newLinearFold(foreign bool, version uint64) *LinearFold {
	return &LinearFold{compatibilityMode: foreign, version: version, labels: numbering.New(), keys: numbering.New()}
}

// Add folds in a diff. If it is malformed the accumulator does not change.
func (a *LinearFold) Add(diff *mpack.Reader) error {
	d, err := parseDiff(diff)
	if err != nil {
		return err
	}
	switch {
	case a.diffs > 0 && d.version < a.version:
		return nil
	case a.diffs > 0 && d.version == a.version && a.count+d.count > math.MaxInt32:
		return errCount
	case a.diffs == 0 || d.version > a.version:
		*a = *newLinearFold(a.compatibilityMode, d.version)
	}
	a.diffs++
	labels := make([]uint32, len(d.labels))
	for i, name := range d.labels {
		labels[i] = a.labels.Intern([]byte(name))
	}
	had := make([]uint32, 0, len(d.features))
	for key, entries := range d.all {
		n := a.keys.Intern(key)
		if int(n) == len(a.features) {
			f := foldFeature{cells: make([]foldCell, 0, len(entries))}
			if a.compatibilityMode {
				f.servers = a.count
			}
			a.features = append(a.features, f)
		}
		f := &a.features[n]
		if f.round != a.diffs {
			f.round = a.diffs
			had = append(had, n)
		}
		a.add(f, labels, entries, d.count)
	}
	if a.compatibilityMode {
		for i := range a.features {
			a.end(&a.features[i], d.count)
		}
	} else {
		for _, n := range had {
			a.end(&a.features[n], d.count)
		}
	}
	a.count += d.count
	return nil
}

// absent is the contribution of a server without an entry.
var absent = triple{0, 1, 0}

// add adds a feature's entries from the current diff, which covers the given number of servers.
// labels maps the diff's labels to the fold's numbers.
func (a *LinearFold) add(f *foldFeature, labels []uint32, entries []diffEntry, servers uint64) {
	if n := a.labels.Len(); n > len(a.places) {
		a.places = make([]int, n+n/2)
	}
	for i, c := range f.cells {
		a.places[c.label] = i + 1
	}
	for _, e := range entries {
		label := labels[e.label]
		if a.places[label] == 0 {
			f.cells = append(f.cells, foldCell{label: label, value: absent})
			a.places[label] = len(f.cells)
		}
		c := &f.cells[a.places[label]-1]
		if c.round == a.diffs || f.servers == 0 {
			c.value = e.value // if an entry repeats, the last one is used
		} else {
			c.value = mixed(servers, e.value, f.servers, c.value)
		}
		c.round = a.diffs
	}
	for _, c := range f.cells {
		a.places[c.label] = 0
	}
}

// end adds the entries that the present diff lacks.
func (a *LinearFold) end(f *foldFeature, servers uint64) {
	for i := range f.cells {
		if c := &f.cells[i]; c.round != a.diffs {
			c.value = mixed(servers, absent, f.servers, c.value)
		}
	}
	f.servers += servers
}

// mixed returns the mix of two entries, weighted by their numbers of servers.
func mixed(nl uint64, l triple, nr uint64, r triple) triple {
	cl, cr := float64(nl), float64(nr)
	average := func(l, r float64) float64 {
		return (float64(cl*l) + float64(cr*r)) / (cl + cr)
	}
	v := triple{average(l[0], r[0]), l[1], average(l[2], r[2])}
	if r[1] < l[1] {
		v[1] = r[1]
	}
	return v
}

// Append appends the accumulated diff. A single diff keeps its order.
// Otherwise, the sorted entries of the last diff come first, followed by the
// others, also sorted. Every server assigns ids to labels in this order.
func (a *LinearFold) Append(b []byte) []byte {
	order := make([]uint32, len(a.features))
	for i := range order {
		order[i] = uint32(i)
	}
	if a.diffs > 1 {
		slices.SortFunc(order, func(x, y uint32) int {
			return a.compare(a.features[x].round, a.features[y].round, a.keys.Name(x), a.keys.Name(y))
		})
		for _, f := range a.features {
			slices.SortFunc(f.cells, func(x, y foldCell) int {
				return a.compare(x.round, y.round, a.labels.Name(x.label), a.labels.Name(y.label))
			})
		}
	}
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendUint(b, a.count)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendArrayHeader(b, len(order))
	for _, n := range order {
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendRaw(b, a.keys.Name(n))
		b = mpack.AppendArrayHeader(b, len(a.features[n].cells))
		for _, c := range a.features[n].cells {
			b = mpack.AppendArrayHeader(b, 2)
			b = mpack.AppendRaw(b, a.labels.Name(c.label))
			b = mpack.AppendArrayHeader(b, 3)
			for _, v := range c.value {
				b = mpack.AppendFloat64(b, v)
			}
		}
	}
	b = mpack.AppendArrayHeader(b, 1)
	return mpack.AppendUint(b, a.version)
}

// AppendCompact appends the accumulated diff in the compact format. If there are many entries,
// it rounds them, also for Append: all servers must receive the same numbers.
func (a *LinearFold) AppendCompact(b []byte) []byte {
	entries := 0
	for _, f := range a.features {
		entries += len(f.cells)
	}
	var c columns
	for n, f := range a.features {
		c.feature(a.keys.Name(uint32(n)), len(f.cells))
		for i := range f.cells {
			cell := &f.cells[i]
			if entries > exactEntries {
				cell.value[0] = roundWeight(cell.value[0])
			}
			c.entry(cell.label, cell.value[0], cell.value[1])
		}
	}
	return c.append(b, a.labels.Names(), a.count, a.version)
}

func (a *LinearFold) compare(xRound, yRound int, x, y string) int {
	if xLast, yLast := xRound == a.diffs, yRound == a.diffs; xLast != yLast {
		if xLast {
			return -1
		}
		return 1
	}
	return strings.Compare(x, y)
}
