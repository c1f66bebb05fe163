package neural

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// append appends [version, rows, seen, trained, [trust…], {slot: row}, {label: row}]. A row is a raw with the
// current weights and then the averaged ones, as little-endian float32.
func (m *model) append(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 7), m.version)
	b = mpack.AppendFloat64(mpack.AppendFloat64(mpack.AppendFloat64(b, m.rows), m.own.seen), m.own.trained)
	b = mpack.AppendArrayHeader(b, 2*len(m.trust))
	for _, r := range m.trust {
		b = mpack.AppendFloat64(mpack.AppendFloat64(b, r.product), r.square)
	}
	b = mpack.AppendMapHeader(b, len(m.used))
	for _, slot := range slices.Sorted(slices.Values(m.used)) {
		b = m.slots[slot].Append(mpack.AppendUint(b, uint64(slot)))
	}
	b = mpack.AppendMapHeader(b, len(m.outputs))
	for _, o := range m.outputs {
		b = o.Append(mpack.AppendRaw(b, o.label))
	}
	return b
}

var errModel = errors.New("the network is not valid")

// readModel reads what model.append wrote.
func readModel(r *mpack.Reader) (m model, err error) {
	d := mpack.Decode(r)
	d.ArrayOf(7)
	number := func(least float64) float64 {
		const largest = 1e18
		x := d.Float64()
		if !(least <= x && x <= largest) {
			d.Fail(errModel)
		}
		return x
	}
	m.version, m.rows, m.own = d.Uint64(), number(0), progress{number(0), number(0)}
	d.ArrayOf(2 * len(m.trust))
	for i := range m.trust {
		m.trust[i] = regress{number(-1e18), number(0)}
	}
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		if slot := d.Uint32(); slot < slots {
			m.use(slot).Read(d)
		} else {
			d.Fail(errModel)
		}
	}
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		m.outputs[m.output(d.String())].Read(d)
	}
	if err := d.Err(); err != nil {
		return model{}, fmt.Errorf("network: %w", err)
	}
	return m, nil
}

// Pack implements engine.Part. The rows of the ring are not part of a model.
func (n *Network) Pack(b []byte) []byte { return n.model.append(b) }

// Unpack implements engine.Part. The weights of a peer include its steps since the last MIX, which
// the next one replaces.
func (n *Network) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	m, err := readModel(r)
	if err != nil {
		return nil, err
	}
	if from == engine.FromPeer {
		m.rows, m.own = max(m.rows-m.own.seen, 0), progress{}
	}
	if !n.shared {
		m.version = 0
	}
	return func() { n.model, n.local = m, local{} }, nil
}

// State implements engine.Stateful: checkpoints also have the ring.
func (n *Network) State(s *engine.State) {
	if s.Reading() {
		n.local = local{}
	}
	n.ring.state(s)
	for _, x := range []*float64{&n.target.Center, &n.target.Unit, &n.watch.rows, &n.watch.lately, &n.watch.usually} {
		s.Float64(x)
		if math.IsNaN(*x) || math.IsInf(*x, 0) {
			s.Fail(errRing)
		}
	}
	s.Uint64(&n.unsettled)
	s.Uint64(&n.settling)
	s.Uint64(&n.trained)
	s.Uint64(&n.mixed)
	if n.trained > n.ring.added || n.mixed > n.trained || n.ring.added < uint64(len(n.ring.rows)) {
		s.Fail(errRing)
	}
}
