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
		for batch := range s.unmixed {
			batch.sent = batch.unshared
		}
		s.since, s.mixing = none, true
	}
	b.diffSent = true
	return sent
}

// put applies a result without sums, as when a server of 1.10.0 takes part during an upgrade. The documents that this server
// has sent become its own, so that the next result has them if its counts are the highest.
func (b *baseline) put(highest counts) {
	b.closeBacklog()
	for _, s := range b.series {
		for batch := range s.unmixed {
			if sent := batch.sent; sent.all > 0 {
				batch.dropSent()
				s.add(batch, sent, false)
			}
		}
	}
	b.merge(highest, nil)
}

// merge applies the highest counts of all servers, and adds the sums of their unshared documents.
func (b *baseline) merge(highest, added counts) {
	b.closeBacklog()

	for _, s := range b.series {
		for i := range s.retired {
			s.retired[i].dropSent()
		}
		s.retired = slices.DeleteFunc(s.retired, func(b tally) bool { return b.unshared.all == 0 })
		s.oldest = s.since

		// A server that has sent no diff needs the sums all the same, because no later result repeats them.
		switch {
		case s.mixing:
			b.mergeSeries(s, highest[s.name], added[s.name])
		case !b.diffSent:
			b.mergeSeries(s, nil, added[s.name])
		}
	}
	b.diffSent = false
}

func (b *baseline) mergeSeries(s *series, highest, added map[float64]count) {
	indexes := slices.AppendSeq(slices.Collect(maps.Keys(highest)), maps.Keys(added))
	slices.Sort(indexes)
	for _, index := range slices.Compact(indexes) {
		batch, opened := s.change(index, &b.options)
		if batch != nil {
			batch.others = larger(batch.others, highest[index])
			if sum, ok := added[index]; ok {
				s.addSum(batch, sum)
			}
		}

		// Another server may still have a misplaced batch that this one has discarded or missed.
		suspect := b.now != -maxIndex && b.options.isFarAhead(index, b.now)
		if opened && !suspect {
			b.now = max(b.now, index)
		}
	}
	s.settle()
}

// Requeue implements engine.Requeuer.
func (x countsMixable) Requeue() {
	for _, s := range x.baseline.series {
		s.since = s.oldest
		for batch := range s.unmixed {
			batch.sent = count{}
		}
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
