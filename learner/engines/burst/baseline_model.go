package burst

import (
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack implements engine.Engine: [interval, history, present batch, {keyword: [parameters, [trend, oldest
// batch that is not mixed, [[index, own count, that of others]…]]]}].
func (b *baseline) Pack(out []byte) []byte {
	b.catchUp()

	out = mpack.AppendFloat64(mpack.AppendArrayHeader(out, 4), b.options.interval)
	out = mpack.AppendInt(mpack.AppendInt(out, int64(b.options.stored)), int64(b.now))
	out = mpack.AppendMapHeader(out, len(b.series))
	for _, s := range b.series {
		out = s.origin.append(mpack.AppendArrayHeader(s.appendParameters(out), 3))
		oldest := s.oldest
		if s.hasUnshared() {
			oldest = withUnshared
		}
		out = mpack.AppendArrayHeader(mpack.AppendFloat64(out, oldest), len(s.batches))
		for i := range s.batches {
			batch := &s.batches[i]
			own := batch.own
			if batch.unshared.all > 0 {
				own = batch.count()
			}
			out = mpack.AppendInt(mpack.AppendArrayHeader(out, 3), int64(batch.index))
			out = batch.others.append(own.append(out))
		}
	}
	return out
}

// Unpack implements engine.Engine. A server that joins continues from the counts of its peer.
func (b *baseline) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	d := mpack.Decode(r)
	d.ArrayOf(4)
	if d.Float64() != b.options.interval || d.Int64() != int64(b.options.stored) {
		d.Fail(errOptions)
	}
	now := readIndex(d)
	all := mpack.Entries(d, func(d *mpack.Decoder) *series { return readSeries(d, b.options.stored) })
	for i := 1; i < len(all) && d.Err() == nil; i++ {
		if all[i-1].name >= all[i].name {
			d.Fail(errOrder)
		}
	}
	if err := d.Err(); err != nil {
		return nil, err
	}
	for _, s := range all {
		if from == engine.FromPeer {
			s.continueFromPeer()
		}
		s.settle()
	}
	return func() {
		b.closeBacklog()
		b.series, b.scanner = all, nil
		b.now = now
		b.diffSent = false
	}, nil
}

var (
	errOrder = errors.New("the keywords or batches of the model are not in order")
	errTrend = errors.New("the normal rate of a keyword is not possible")
)

func readSeries(d *mpack.Decoder, history int) *series {
	s := &series{keyword: readParameters(d), mixing: true}
	d.ArrayOf(3)
	s.origin, s.oldest = readTrend(d), d.Float64()
	s.since = s.oldest
	s.batches = mpack.List(d, func(d *mpack.Decoder) tally {
		d.ArrayOf(3)
		return tally{index: readIndex(d), own: readCount(d), others: readCount(d)}
	})
	if len(s.batches) > history || math.IsNaN(s.oldest) {
		d.Fail(errWindow)
	}
	for i, b := range s.batches {
		if b.count().all == 0 {
			d.Fail(errBatch)
		} else if i > 0 && s.batches[i-1].index >= b.index {
			d.Fail(errOrder)
		}
	}
	return s
}

func (t *trend) fields() []*float64 {
	return []*float64{&t.normal.all, &t.normal.relevant, &t.raised.all, &t.raised.relevant, &t.credit, &t.length, &t.last}
}

// append appends an array of the fields.
func (t *trend) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, len(t.fields()))
	for _, x := range t.fields() {
		b = mpack.AppendFloat64(b, *x)
	}
	return b
}

func readTrend(d *mpack.Decoder) (t trend) {
	d.ArrayOf(len(t.fields()))
	for _, x := range t.fields() {
		if *x = d.Float64(); !finite.Ok(*x) || *x < 0 && x != &t.last {
			d.Fail(errTrend)
		}
	}
	if t.normal.relevant > t.normal.all || t.raised.relevant > t.raised.all {
		d.Fail(errTrend)
	}
	return t
}
