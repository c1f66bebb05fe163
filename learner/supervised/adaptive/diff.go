package adaptive

import (
	"errors"
	"fmt"
	"math"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// diff is what one or several servers have learned since a MIX.
type diff struct {
	version  uint64
	scale    scale
	weight   float64  // how much the scale counts in a MIX
	labels   []string // the labels that cells refer to
	features []feature
}

type feature struct {
	key []byte
	part
}

// append appends
//
//	[version, [weight, factor, seen], [label…], {feature: [learned, seen, {index of label: weight}]}]
//
// with only those labels that have weights. It changes d.
func (d *diff) append(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 4), d.version)
	b = mpack.AppendFloat64(mpack.AppendArrayHeader(b, 3), d.weight)
	b = d.scale.append(b)
	numbers, used := make([]int, len(d.labels)), []string{}
	for _, f := range d.features {
		for _, c := range f.cells {
			if numbers[c.label] == 0 {
				used = append(used, d.labels[c.label])
				numbers[c.label] = len(used)
			}
		}
	}
	b = appendNames(b, used)
	b = mpack.AppendMapHeader(b, len(d.features))
	for _, f := range d.features {
		b = mpack.AppendArrayHeader(mpack.AppendRaw(b, f.key), 3)
		b = mpack.AppendFloat64(b, f.learned)
		b = mpack.AppendFloat32(b, f.seen)
		b = mpack.AppendMapHeader(b, len(f.cells))
		for _, c := range f.cells {
			b = mpack.AppendFloat32(mpack.AppendUint(b, uint64(numbers[c.label]-1)), c.weight)
		}
	}
	return b
}

func (s scale) append(b []byte) []byte {
	return mpack.AppendFloat64(mpack.AppendFloat64(b, s.factor), s.seen)
}

func appendNames(b []byte, names []string) []byte {
	b = mpack.AppendArrayHeader(b, len(names))
	for _, name := range names {
		b = mpack.AppendRaw(b, name)
	}
	return b
}

func readDiff(r *mpack.Reader) (diff, error) {
	var f diff
	d := mpack.Decode(r)
	d.Tuple(&f.version,
		func(d *mpack.Decoder) { d.Tuple(&f.weight, &f.scale.factor, &f.scale.seen) },
		func(d *mpack.Decoder) { f.labels = mpack.List(d, (*mpack.Decoder).String) },
		func(d *mpack.Decoder) {
			f.features = mpack.Entries(d, func(d *mpack.Decoder) (x feature) {
				x.key = d.Raw()
				d.ArrayOf(3)
				x.learned, x.seen = d.Float64(), float32(d.Float64())
				x.cells = readCells(d, len(f.labels), x.key)
				if !(x.learned > 0 && finite(x.learned)) {
					d.Fail(invalid(x.key))
				}
				checkSeen(d, x.seen, x.key)
				return x
			})
		})
	if !(f.weight >= 0 && finite(f.weight)) || !f.scale.valid() {
		d.Fail(errScale)
	}
	if err := d.Err(); err != nil {
		return diff{}, fmt.Errorf("diff of adaptive weights: %w", err)
	}
	return f, nil
}

var errScale = errors.New("the scale of the scores is not valid")

func (s scale) valid() bool {
	return s.factor >= minFactor && s.factor <= maxFactor && s.seen >= 0 && finite(s.seen)
}

func invalid(key []byte) error {
	return fmt.Errorf("feature %.100q has a number that is not valid", key)
}

func checkSeen(d *mpack.Decoder, seen float32, key []byte) {
	if !(seen >= 0 && seen <= mostSeen) {
		d.Fail(invalid(key))
	}
}

// readCells reads {index of label: weight} for n labels.
func readCells(d *mpack.Decoder, n int, key []byte) []cell {
	return mpack.Entries(d, func(d *mpack.Decoder) cell {
		l, w := d.Uint32(), float32(d.Float64())
		if d.Err() == nil && (int(l) >= n || !finite(float64(w))) {
			d.Fail(invalid(key))
		}
		return cell{Label(l), w}
	})
}

// NewFold implements engine.Mixable.
func (t *Table) NewFold() engine.Fold { return &fold{} }

// fold averages diffs. For each feature, a server counts by how much it has learned
// about it.
type fold struct {
	added    bool
	version  uint64
	scale    scale // weighted sums, as are the following fields
	weight   float64
	labels   labels
	index    map[string]int
	features []sum
}

type sum struct {
	key           string
	learned, seen float64
	cells         []sumCell
}

type sumCell struct {
	label  Label
	weight float64
}

// Add implements engine.Fold. Only diffs of the newest version count.
func (f *fold) Add(r *mpack.Reader) error {
	d, err := readDiff(r)
	switch {
	case err != nil:
		return err
	case f.added && d.version < f.version:
		return nil
	case !f.added || d.version > f.version:
		*f = fold{added: true, version: d.version, labels: labels{byName: map[string]Label{}}, index: map[string]int{}}
	}
	f.weight += d.weight
	f.scale.factor += d.weight * d.scale.factor
	f.scale.seen += d.weight * d.scale.seen
	numbers := make([]Label, len(d.labels))
	for i, name := range d.labels {
		numbers[i] = f.labels.register([]byte(name))
	}
	places := make([]int, len(f.labels.names)) // by label: 1 + the position of its cell in a sum
	for _, x := range d.features {
		i, ok := f.index[string(x.key)]
		if !ok {
			i = len(f.features)
			f.features = append(f.features, sum{key: string(x.key)})
			f.index[f.features[i].key] = i
		}
		s := &f.features[i]
		s.learned += x.learned
		s.seen += x.learned * float64(x.seen)
		for j, c := range s.cells {
			places[c.label] = j + 1
		}
		for _, c := range x.cells {
			l, weight := numbers[c.label], x.learned*float64(c.weight)
			if j := places[l]; j > 0 {
				s.cells[j-1].weight += weight
			} else {
				s.cells = append(s.cells, sumCell{l, weight})
				places[l] = len(s.cells)
			}
		}
		for _, c := range s.cells {
			places[c.label] = 0
		}
	}
	return nil
}

// Append implements engine.Fold.
func (f *fold) Append(b []byte) []byte {
	d := diff{version: f.version, scale: newScale(), weight: f.weight, labels: f.labels.names}
	if f.weight > 0 {
		d.scale = scale{min(max(f.scale.factor/f.weight, minFactor), maxFactor), f.scale.seen / f.weight}
	}
	d.features = make([]feature, len(f.features))
	for i, s := range f.features {
		x := feature{key: []byte(s.key)}
		x.learned, x.seen = min(s.learned, math.MaxFloat64), float32(min(s.seen/s.learned, mostSeen))
		x.cells = make([]cell, len(s.cells))
		for j, c := range s.cells {
			x.cells[j] = cell{c.label, float32(c.weight / s.learned)}
		}
		d.features[i] = x
	}
	return d.append(b)
}
