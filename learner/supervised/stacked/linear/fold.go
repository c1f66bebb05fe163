package linear

import "slices"

// Fold merges diffs. It averages most features, weighting each server by its sum of squared gradients, which measures how much it
// has learned about the feature. Where that would lose progress, it adds steps instead: see progress and cellFactor.
type Fold struct {
	sum      weights
	features []folded
	labels   int        // the number of labels in the sum
	sizes    *stepSizes // nil unless the first diff with features is wide

	// The diffs with a single label are added last. A narrow sum keeps only the difference of two
	// labels, so only a third label would have weights for what all rows have in common.
	singles   []single
	allLabels int
}

// folded is what a fold knows about a feature besides its sum, for each table.
type folded struct {
	shares [2]float32 // the sum of all servers' shares
	starts [2]float32 // see Starts; taken from the first diff that has the feature
}

// single is a diff with one label, and the fold's number for that label.
type single struct {
	diff  Diff
	label int
}

// NewFold returns an empty fold for n models.
func NewFold(n int) *Fold { return &Fold{sum: newWeights(n, false)} }

// Add adds a diff. numbers maps the diff's labels to the fold's, as for Put, and labels is how many the fold has.
func (f *Fold) Add(d *Diff, numbers []int, labels int) {
	f.allLabels = labels
	if len(numbers) != 1 || d.wide {
		f.add(d, numbers, labels)
		return
	}

	kept := Diff{tables: d.tables, hashes: slices.Clone(d.hashes), records: slices.Clone(d.records), space: d.space, starts: d.starts}
	f.singles = append(f.singles, single{kept, numbers[0]})
}

func (f *Fold) add(d *Diff, numbers []int, labels int) {
	if len(f.features) == 0 && d.wide {
		f.sizes = newStepSizes()
	}
	if !f.sum.wide() && (d.wide || labels > 2) {
		f.sum.tables[0].widen(f.labels)
	}
	f.labels = labels

	const further = 2 // reserve room for this many further diffs, because growing would touch twice the memory
	index := -1
	f.sum.each(d, further, func(id uint32, x *change) {
		index++
		if int(id) > len(f.features) {
			f.features = append(spacious(f.features, 1, cap(f.sum.index.hashes)-int(id)), folded{})
			if f.sizes == nil {
				f.features[id-1].starts = d.starts.at(index)
			}
		}

		feature := &f.features[id-1]
		var factors [2]float32
		for k := range factors {
			share := min(max(x.rows[k][squaresAt], 1e-9), 1e9)
			feature.shares[k] += share
			factors[k] = share / progress(feature.starts[k], share)
		}
		if f.sizes != nil {
			f.addByCell(id, x, factors[0], numbers)
		} else {
			f.sum.merge(id, x, factors, numbers, labels)
		}
	})
}

// Result returns the merged diff.
func (f *Fold) Result() *Diff {
	for _, s := range f.singles {
		f.add(&s.diff, []int{s.label}, f.allLabels)
	}
	f.singles = nil

	var x change
	d := f.sum.newDiff(len(f.features))
	for i := range f.features {
		id := uint32(i + 1)
		x.name = f.sum.index.Name(id)
		if f.sizes != nil {
			f.resultByCell(id, &x)
		} else {
			x.set(f.sum.tables, id, f.features[i].factors())
		}
		d.push(f.sum.index.hashes[i], &x)
	}
	return d
}

// factors returns the factors that turn the weighted sums of a feature into its result.
func (f *folded) factors() (factors [2]float32) {
	for k, total := range f.shares {
		factors[k] = progress(f.starts[k], total) / total
	}
	return factors
}
