package tails

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The scales in the sample are only updated from time to time. A loaded model answers queries with fresh ones, as in all
// releases. It resumes learning with the saved ones, so that it ends up like a model that was never saved.

// scaling is the state of the periodic updates of the sample's scales.
type scaling struct {
	next   float64   // the number of rows at the next update
	scales []float64 // the scales of all features in the sample
}

// presentScaling returns the scaling that queries use.
func (m *Detector) presentScaling() *scaling {
	c := &scaling{next: m.rescale}
	for _, r := range m.sample.rows {
		for _, f := range r.features {
			c.scales = append(c.scales, f.scale)
		}
	}
	return c
}

// resumeScaling returns to the saved scaling, if there is one.
func (m *Detector) resumeScaling() {
	if m.saved == nil {
		return
	}

	scales := m.saved.scales
	for _, r := range m.sample.rows {
		for i := range r.features {
			r.features[i].scale = scales[i]
		}
		scales = scales[len(r.features):]
	}
	m.rescale = m.saved.next
	m.saved = nil
}

// scalesPart is the part of a model with the scaling. It must be unpacked after the sample.
type scalesPart struct{ detector *Detector }

// Pack implements engine.Part: [rows at the next update, [scale…]].
func (p scalesPart) Pack(b []byte) []byte {
	c := p.detector.saved
	if c == nil {
		c = p.detector.presentScaling()
	}
	b = mpack.AppendFloat64(mpack.AppendArrayHeader(b, 2), c.next)
	return appendNumbers(b, c.scales...)
}

// Unpack implements engine.Part.
func (p scalesPart) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	d := mpack.Decode(r)
	d.ArrayOf(2)
	c := &scaling{d.Float64(), mpack.List(d, (*mpack.Decoder).Float64)}
	check(d, 0, math.MaxFloat64, c.next)
	check(d, 0, math.MaxFloat64, c.scales...)

	return func() {
		fitsSample := len(c.scales) == len(p.detector.presentScaling().scales)
		if from == engine.FromFile && fitsSample {
			p.detector.saved = c
		}
	}, d.Err()
}
