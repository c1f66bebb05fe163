package tails

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Mixables returns what servers share: series, keys, values and the sample.
func (m *Model) Mixables() []engine.Mixable {
	return []engine.Mixable{m.series, m.keys, m.values, m.samplePart().mixable()}
}

// Pack appends the model: [series, keys, values, sample].
func (m *Model) Pack(b []byte) []byte { return m.parts().Pack(b) }

// Unpack reads what Pack wrote.
func (m *Model) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	return m.parts().Unpack(r, from)
}

func (m *Model) parts() engine.Parts {
	return engine.Parts{m.series, m.keys, m.values, m.samplePart()}
}

func (m *Model) samplePart() samplePart { return samplePart{&m.sample, m.scaleSample} }

// samplePart is the part of a model with the sample.
type samplePart struct {
	sample *sample
	scale  func(*Scratch) // updates the scales of its features
}

func (p samplePart) mixable() engine.Mixable {
	return engine.Whole[[]*row]{Get: p.sample.unshared, Set: p.share, Add: union, Append: appendRows, Read: readRows}
}

// Pack implements engine.Part.
func (p samplePart) Pack(b []byte) []byte { return appendRows(b, p.sample.rows) }

// Unpack implements engine.Part. The rows of a peer are part of the cluster's
// sample, even if the peer has not shared them yet.
func (p samplePart) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	d := mpack.Decode(r)
	rows := readRows(d)
	return func() {
		*p.sample = sample{}
		for _, r := range rows {
			r.own = from == engine.FromFile
			p.sample.insert(r)
		}
		p.scale(&Scratch{})
	}, d.Err()
}

// unshared returns the rows that other servers do not have.
func (s *sample) unshared() (rows []*row) {
	for _, r := range s.rows {
		if r.own {
			rows = append(rows, r)
		}
	}
	return rows
}

// share adds rows that all servers have. Other local rows stay for the next MIX.
func (p samplePart) share(rows []*row) {
	for _, r := range rows {
		p.sample.insert(r)
	}
	p.scale(&Scratch{})
}

// union returns the sample from the rows of two servers.
func union(a, b []*row) []*row {
	s := sample{slices.Clone(a)}
	for _, r := range b {
		s.insert(r)
	}
	return s.rows
}

// appendRows appends [[priority, data before, {feature: value}]…].
func appendRows(b []byte, rows []*row) []byte {
	b = mpack.AppendArrayHeader(b, len(rows))
	for _, r := range rows {
		b = mpack.AppendFloat64(mpack.AppendArrayHeader(b, 3), r.priority)
		b = appendCount(b, r.at)
		b = mpack.AppendMapHeader(b, len(r.features))
		for _, f := range r.features {
			b = mpack.AppendFloat64(mpack.AppendUint(b, uint64(f.id)), f.value)
		}
	}
	return b
}

func readRows(d *mpack.Decoder) []*row {
	rows := mpack.List(d, func(d *mpack.Decoder) *row {
		r := &row{}
		d.ArrayOf(3)
		r.priority, r.at = d.Float64(), readCount(d)
		check(d, -mostCounted, mostCounted, r.priority)
		r.features = mpack.Entries(d, func(d *mpack.Decoder) feature {
			f := feature{id: id(d.Uint64()), value: d.Float64()}
			check(d, -finite.Limit, finite.Limit, f.value)
			return f
		})
		for i := 1; i < len(r.features); i++ {
			if r.features[i].id <= r.features[i-1].id {
				d.Fail(errInvalid)
			}
		}
		check(d, 0, maxFeatures, float64(len(r.features)))
		return r
	})
	check(d, 0, sampled, float64(len(rows)))
	return rows
}

// State implements engine.Stateful: the eviction order of the tables, and the scales in the sample,
// which are updated from time to time.
func (m *Model) State(s *engine.State) {
	s.Part(m.series.index)
	s.Part(m.keys.index)
	s.Part(m.values.index)
	s.Float64(&m.rescale)
	m.sample.state(s)
}

// state saves or restores the scales of the features.
func (s *sample) state(to *engine.State) {
	for _, r := range s.rows {
		for i := range r.features {
			to.Float64(&r.features[i].scale)
		}
	}
}
