package burst

import (
	"maps"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Mixables implements engine.Engine.
func (b *baseline) Mixables() []engine.Mixable { return b.mixables }

// countsMixable shares the counts of the batches that have changed, so that a server which has missed
// documents gets them from the others.
type countsMixable struct {
	engine.Whole[counts]
	baseline *baseline
}

// counts holds the counts of batches, by keyword and batch index.
type counts map[string]map[float64]count

func newCountsMixable(b *baseline) countsMixable {
	return countsMixable{engine.Whole[counts]{Get: b.diff, Set: b.put, Add: counts.add, Append: appendCounts, Read: readCounts}, b}
}

func (b *baseline) diff() counts {
	b.catchUp()

	sent := counts{}
	for _, s := range b.series {
		at, _ := s.search(s.oldest)
		for _, batch := range s.batches[at:] {
			if batch.own.all > 0 {
				sent.insert(s.name, batch.index, batch.own)
			}
		}
		s.since, s.mixing = none, true
	}
	return sent
}

func (b *baseline) put(all counts) {
	b.closeBacklog()

	for _, s := range b.series {
		s.oldest = s.since
		if !s.mixing {
			continue
		}
		for _, index := range slices.Sorted(maps.Keys(all[s.name])) {
			batch, opened := s.change(index, &b.options)
			if batch != nil {
				batch.others = larger(batch.others, all[s.name][index])
			}

			// Another server may still have a misplaced batch that this one has discarded or missed.
			suspect := b.now != -maxIndex && b.options.isFarAhead(index, b.now)
			if opened && !suspect {
				b.now = max(b.now, index)
			}
		}
		s.settle()
	}
}

// Requeue implements engine.Requeuer.
func (x countsMixable) Requeue() {
	for _, s := range x.baseline.series {
		s.since = s.oldest
	}
}

// insert adds the count of a batch, unless there is a larger one.
func (all counts) insert(name string, index float64, c count) {
	if all[name] == nil {
		all[name] = map[float64]count{}
	}
	all[name][index] = larger(all[name][index], c)
}

func (all counts) add(next counts) counts {
	if all == nil {
		return next
	}
	for name, batches := range next {
		for index, c := range batches {
			all.insert(name, index, c)
		}
	}
	return all
}

// appendCounts appends {keyword: [[index, count]…]}.
func appendCounts(b []byte, all counts) []byte {
	b = mpack.AppendMapHeader(b, len(all))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		b = mpack.AppendArrayHeader(mpack.AppendRaw(b, name), len(all[name]))
		for _, index := range slices.Sorted(maps.Keys(all[name])) {
			b = all[name][index].append(mpack.AppendInt(mpack.AppendArrayHeader(b, 2), int64(index)))
		}
	}
	return b
}

func readCounts(d *mpack.Decoder) counts {
	all := counts{}
	for range d.Map() {
		name := d.String()
		for range d.Array() {
			d.ArrayOf(2)
			index, c := readIndex(d), readCount(d)
			if c.all == 0 {
				d.Fail(errBatch)
			}
			if d.Err() != nil {
				return nil
			}
			all.insert(name, index, c)
		}
	}
	return all
}

// append appends [all, relevant].
func (c count) append(b []byte) []byte {
	return mpack.AppendInt(mpack.AppendInt(mpack.AppendArrayHeader(b, 2), int64(c.all)), int64(c.relevant))
}

func readCount(d *mpack.Decoder) count {
	d.ArrayOf(2)
	c := count{d.Int32(), d.Int32()}
	if c.relevant < 0 || c.relevant > c.all {
		d.Fail(errBatch)
	}
	return c
}

func readIndex(d *mpack.Decoder) float64 {
	index := float64(d.Int64())
	if math.Abs(index) > maxIndex {
		d.Fail(errBatch)
	}
	return index
}
