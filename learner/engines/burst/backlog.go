package burst

import (
	"slices"
	"sync"
)

// backlog has documents that the series have not counted yet, so that a call need not visit every keyword. It takes
// only documents of batches that all series have. When a series catches up has no effect on its results.
type backlog struct {
	mu       sync.Mutex // lets queries catch up, although they share the model's lock
	batches  []deferred
	onlyHere bool // whether no other server receives the present documents
}

// maxDeferred limits the batches of a backlog. Documents for further ones are counted at once.
const maxDeferred = 32

// deferred has the documents of one batch.
type deferred struct {
	index    float64
	all      int32
	limit    int32 // the largest value of all that overflows no series' count
	bySeries []lag // nil while there are no documents
}

// lag says what a series lacks of a deferred batch.
type lag struct {
	counted  int32 // the part of deferred.all that the series has counted
	relevant int32 // how many of the other documents have its keyword
}

// admit starts to take up to limit documents of a batch. All series must have caught up.
func (l *backlog) admit(index float64, limit int32) {
	l.batches = slices.DeleteFunc(l.batches, func(d deferred) bool { return d.index == index })
	if len(l.batches) < maxDeferred {
		l.batches = append(l.batches, deferred{index: index, limit: limit})
	}
}

// add takes n documents if it can. hits are the series whose counts in relevant are not 0.
func (l *backlog) add(index float64, n int32, hits []int, relevant []int32) (taken bool) {
	at := slices.IndexFunc(l.batches, func(d deferred) bool { return d.index == index })
	if at < 0 || n > l.batches[at].limit-l.batches[at].all {
		return false
	}

	d := &l.batches[at]
	if d.bySeries == nil {
		d.bySeries = make([]lag, len(relevant))
	}
	d.all += n
	for _, i := range hits {
		d.bySeries[i].relevant += relevant[i]
	}
	return true
}

// apply adds the documents of a deferred batch to series i. The caller must settle the series.
func (b *baseline) apply(d *deferred, i int) {
	if d.all == 0 || d.bySeries[i].counted == d.all {
		return
	}

	s, missing := b.series[i], d.bySeries[i]
	batch, _ := s.change(d.index, &b.options)
	s.add(batch, count{d.all - missing.counted, missing.relevant}, b.backlog.onlyHere)
	d.bySeries[i] = lag{counted: d.all}
}

// applyAll empties the batches of the backlog. The caller must settle all series.
func (b *baseline) applyAll() {
	for at := range b.backlog.batches {
		if d := &b.backlog.batches[at]; d.all > 0 {
			for i := range b.series {
				b.apply(d, i)
			}
			*d = deferred{index: d.index, limit: d.limit - d.all}
		}
	}
}

// current returns series i after it has caught up with the backlog.
func (b *baseline) current(i int) *series {
	b.backlog.mu.Lock()
	defer b.backlog.mu.Unlock()

	for at := range b.backlog.batches {
		b.apply(&b.backlog.batches[at], i)
	}
	b.series[i].settle()
	return b.series[i]
}

// catchUp applies the backlog to all series and updates their trends.
func (b *baseline) catchUp() {
	b.backlog.mu.Lock()
	defer b.backlog.mu.Unlock()

	b.applyAll()
	for _, s := range b.series {
		s.settle()
	}
}

// closeBacklog must be called before the keywords or their batches change.
func (b *baseline) closeBacklog() {
	if len(b.backlog.batches) > 0 {
		b.catchUp()
		b.backlog.batches = nil
	}
}
