package neural

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A diff has the format of a model, with weights only if the server has changed them. The result of
// a MIX replaces the weights of every server. A server then learns the rows that the result lacks
// again, so each row counts once.

var (
	_ engine.Mixable  = (*Network)(nil)
	_ engine.Requeuer = (*Network)(nil)
)

// progress counts the rows that have been compared with their answers, and those that the weights have learned.
type progress struct{ seen, trained float64 }

// exchange is a server's part in MIX. Rows are counted as by ring.added.
type exchange struct {
	mixed uint64 // the rows that the last MIX result includes

	unsettled uint64 // the rows of all servers since settling was last set
	settling  uint64 // in how many more rounds the server replays its ring if it has no new rows

	waiting  bool // whether the next MIX result includes what was sent
	sent     progress
	sentRows uint64
}

// Version implements engine.Mixable.
func (n *Network) Version() uint64 { return n.version }

// ResetVersion sets the version to 0, as for a new epoch.
func (n *Network) ResetVersion() { n.version = 0 }

// Diff implements engine.Mixable. A diff has the layout of a model (docs/internals/formats.md), without
// weights if the server has trained no row. MIX weights the servers' weights by the rows that they have
// trained, and their shares by the rows that they have seen.
func (n *Network) Diff(b []byte) []byte {
	n.waiting, n.sent, n.sentRows = true, n.own, n.trained
	diff := n.model
	switch {
	case diff.own == progress{} && n.Unsettled():
		diff.weights, diff.own.trained = n.settled(), 1
	case diff.own.trained == 0:
		diff.weights = weights{}
	}
	return diff.append(b)
}

// An average of networks has made only one server's progress. When rows stop coming after they have added
// much to the model, the servers catch up in a few more rounds, in which they replay their rings.
const (
	settlingRounds = 3
	settlingShare  = 16  // settling needs new rows of at least 1/settlingShare of all rows
	settlingLeast  = 256 // and at least this many new rows
)

// Unsettled reports whether the network wants another MIX, even without new rows.
func (n *Network) Unsettled() bool { return n.settling > 0 && len(n.ring.rows) > 0 }

// settled returns a copy of the weights that has replayed the ring.
func (n *Network) settled() weights {
	const parts, most = 16, 4096
	other := Network{classifies: n.classifies, local: n.local}
	other.weights.approach(&n.weights, 1)
	var p pass
	rows := n.ring.rows
	for part := range uint64(parts) {
		for i := range uint64(min(len(rows), most)/parts + 1) {
			other.step(&p, &rows[layers.Scramble(n.version<<32+part<<16+i)%uint64(len(rows))])
		}
		other.decay(decayFactor, 1.0/8)
	}
	return other.weights
}

// Requeue implements engine.Requeuer.
func (n *Network) Requeue() { n.waiting = false }

// Put implements engine.Mixable.
func (n *Network) Put(r *mpack.Reader) (ok bool, err error) {
	result, err := readModel(r)
	if err != nil || !n.shared || result.version != n.version {
		return false, err
	}
	n.unsettled += uint64(result.own.seen)
	if much := max(settlingLeast, result.rows/settlingShare); float64(n.unsettled) >= much {
		n.unsettled, n.settling = 0, settlingRounds
	} else if result.own.seen < much/8 && n.settling > 0 {
		n.settling--
	}
	if n.waiting {
		n.own, n.mixed = progress{n.own.seen - n.sent.seen, n.own.trained - n.sent.trained}, n.sentRows
	}
	if result.own.trained > 0 {
		n.weights, n.trained, n.own.trained = result.weights, n.mixed, 0
	}
	if result.own.seen > 0 {
		n.trust = result.trust
	}
	n.rows, n.waiting = result.rows+n.own.seen, false
	n.version++
	return true, nil
}

// NewFold implements engine.Mixable.
func (n *Network) NewFold() engine.Fold { return &fold{} }

// fold averages the diffs of the latest version.
type fold struct {
	version uint64
	before  float64 // the number of rows learned in earlier MIX rounds
	sum     progress
	trust   trust
	average weights
	busiest model
}

// Add implements engine.Fold.
func (f *fold) Add(diff *mpack.Reader) error {
	m, err := readModel(diff)
	if err != nil || m.version < f.version {
		return err
	}
	if m.version > f.version {
		*f = fold{version: m.version}
	}
	f.before = max(f.before, m.rows-m.own.seen)
	f.sum = progress{f.sum.seen + m.own.seen, f.sum.trained + m.own.trained}
	for i := 0; i < len(f.trust) && m.own.seen > 0; i++ {
		t, share := &f.trust[i], m.own.seen/f.sum.seen
		*t = regress{t.product + share*(m.trust[i].product-t.product), t.square + share*(m.trust[i].square-t.square)}
	}
	if m.own.trained > 0 {
		f.average.approach(&m.weights, float32(m.own.trained/f.sum.trained))
	}
	if m.own.trained > f.busiest.own.trained {
		f.busiest = m
	}
	return nil
}

// approach moves all weights towards others by a share. Rows that one side lacks have their initial weights.
func (w *weights) approach(other *weights, share float32) {
	for _, slot := range other.used {
		w.use(slot)
	}
	for _, o := range other.outputs {
		w.output(o.label)
	}
	for _, slot := range w.used {
		if other.slots != nil && other.slots[slot] != nil {
			w.slots[slot].Approach(other.slots[slot], share)
		} else {
			w.slots[slot].Approach(initial(slot), share)
		}
	}
	for _, o := range w.outputs {
		if i, ok := other.find(o.label); ok {
			o.row.Approach(&other.outputs[i].row, share)
		} else {
			o.row.Approach(&row{}, share)
		}
	}
}

// Append implements engine.Fold. Networks that have learned most of what they know on their own have
// given their units different meanings, and their average would be worse than each. The result then
// has the weights of the busiest server.
func (f *fold) Append(b []byte) []byte {
	result := model{weights: f.average, rows: f.before + f.sum.seen, trust: f.trust, version: f.version, own: f.sum}
	if f.sum.trained > 1000+4*f.before {
		result.weights, result.trust = f.busiest.weights, f.busiest.trust
	}
	return result.append(b)
}
