package burst

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file shares the documents of count_documents, which only one server receives. MIX adds up their counts, in a supplement
// to the counts of add_documents, of which it keeps the highest.

// sums is the supplement of a diff or a result.
type sums struct {
	counts  counts
	present float64 // the present batch of a server that has counted documents
}

// maxRetired limits the batches of a keyword that have left the history, and wait for a MIX.
const maxRetired = 1000

// retire keeps the unshared documents of a batch that leaves the history, because the trends of other servers need them.
func (s *series) retire(b tally) {
	if b.unshared.all == 0 {
		return
	}
	if len(s.retired) == maxRetired {
		s.retired = s.retired[1:]
	}
	s.retired = append(s.retired, b)
}

// unmixed yields the batches that may have unshared documents.
func (s *series) unmixed(yield func(*tally) bool) {
	at, _ := s.search(s.oldest)
	for _, batches := range [...][]tally{s.retired, s.batches[at:]} {
		for i := range batches {
			if !yield(&batches[i]) {
				return
			}
		}
	}
}

func (s *series) hasUnshared() bool {
	for batch := range s.unmixed {
		if batch.unshared.all > 0 {
			return true
		}
	}
	return false
}

// AppendSupplement implements engine.Supplemented.
func (x countsMixable) AppendSupplement(b []byte) []byte {
	sent := sums{counts: counts{}, present: x.baseline.now}
	for _, s := range x.baseline.series {
		for batch := range s.unmixed {
			if batch.sent.all > 0 {
				sent.counts.increase(s.name, batch.index, batch.sent)
			}
		}
	}
	return sent.append(b)
}

// PutSupplemented implements engine.Supplemented.
func (x countsMixable) PutSupplemented(diff, supplement *mpack.Reader) (ok bool, err error) {
	d := mpack.Decode(diff)
	highest := readCounts(d)
	if err := d.Err(); err != nil {
		return false, err
	}
	added, err := readSums(supplement)
	if err != nil {
		return false, err
	}

	b := x.baseline
	b.merge(highest, added.counts)

	// The present follows the order of documents, which only the server that has counted them knows.
	if len(added.counts) > 0 && !slices.ContainsFunc(b.series, (*series).hasUnshared) {
		b.now = added.present
	}
	return true, nil
}

// addSum adds the documents that all servers have sent for a batch, including those of this one.
func (s *series) addSum(b *tally, sum count) {
	b.dropSent()
	b.others = b.others.plus(sum)
	s.add(b, sum, false)
}

func (b *tally) dropSent() {
	b.unshared = count{b.unshared.all - b.sent.all, b.unshared.relevant - b.sent.relevant}
	b.sent = count{}
}

// plus returns the sum of two counts, or c if that would overflow.
func (c count) plus(d count) count {
	if c.all > math.MaxInt32-d.all {
		return c
	}
	return count{c.all + d.all, c.relevant + d.relevant}
}

func (all counts) increase(name string, index float64, c count) {
	all.insert(name, index, all[name][index].plus(c))
}

// NewFold implements engine.Mixable.
func (x countsMixable) NewFold() engine.Fold {
	return &sumsFold{Fold: x.Whole.NewFold(), sum: sums{counts: counts{}}}
}

type sumsFold struct {
	engine.Fold
	sum sums
}

// AddSupplemented implements engine.SupplementedFold.
func (f *sumsFold) AddSupplemented(diff, supplement *mpack.Reader) error {
	next, err := readSums(supplement)
	if err != nil {
		return err
	}
	if err := f.Add(diff); err != nil {
		return err
	}

	if len(f.sum.counts) == 0 {
		f.sum.present = next.present
	}
	for name, batches := range next.counts {
		for index, c := range batches {
			f.sum.counts.increase(name, index, c)
		}
	}
	return nil
}

// AppendSupplement implements engine.SupplementedFold.
func (f *sumsFold) AppendSupplement(b []byte) []byte { return f.sum.append(b) }

// append appends [present, counts].
func (s sums) append(b []byte) []byte {
	b = mpack.AppendInt(mpack.AppendArrayHeader(b, 2), int64(s.present))
	return appendCounts(b, s.counts)
}

func readSums(r *mpack.Reader) (sums, error) {
	d := mpack.Decode(r)
	d.ArrayOf(2)
	s := sums{present: readIndex(d), counts: readCounts(d)}
	return s, d.Err()
}
