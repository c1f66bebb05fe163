package deep

import (
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The result of a MIX is added to the weights that all servers had after the previous MIX, and replaces those of every
// server. A server then learns the rows that the result lacks again, so each row counts once. A server whose diff is
// the whole result keeps its weights instead, because they already are that result plus those rows.

// progress counts the rows that have arrived, and those that the weights have learned.
type progress struct{ seen, trained float64 }

// exchange is a server's part in MIX. Rows are counted as by ring.added.
type exchange struct {
	mixed uint64 // the rows that the last MIX result includes

	unsettled uint64 // the rows of all servers since settling was last set
	settling  uint64 // in how many more rounds the server replays its ring if it has no new rows

	sent     progress
	sentRows uint64

	lacksWeights bool // the last result had rows, and no weights
}

// Diff is the network of a server or the result of a MIX. It has only what has changed.
type Diff struct {
	delta
	rows float64
	own  progress
}

// Diff returns the server's diff. It changes nothing that queries read.
func (n *Network) Diff(c *Context) *Diff {
	n.sent, n.sentRows = n.own, n.trained
	n.unsent = decay{}
	if n.holdsBack() {
		n.sent.trained = 0
		n.sentRows = n.mixed
	}

	d := &Diff{rows: n.rows, own: n.sent}
	if n.own == (progress{}) && n.Unsettled() {
		d.delta, d.own.trained = n.settled(c).since(&n.base), 1
	} else if n.sent.trained > 0 {
		d.delta = n.since(&n.base)
	}
	return d
}

// holdsBack reports whether the next diff leaves out what the weights have learned. Even one row changes most weights, and
// every server writes each result to its disk. So while a few rows keep coming, they share a diff. A diff without new rows
// holds nothing back.
func (n *Network) holdsBack() bool {
	const least, most = 32, 256 // the range of the number of rows that share a diff
	enough := min(max(n.rows/32, least), most)
	return n.own.seen > 0 && n.own.trained > 0 && n.own.trained < enough
}

// HeldBack reports whether a server may have weights that the last result lacks. A MIX without new rows shares them.
func (n *Network) HeldBack() bool {
	// Checkpoints do not store lacksWeights, so a restarted server only knows about its own weights.
	return n.lacksWeights || n.own.seen == 0 && n.own.trained > 0
}

// An average of networks has made only one server's progress. When rows stop coming after they have added
// much to the model, the servers catch up in a few more rounds, in which they replay their rings.
const (
	settlingRounds = 3
	settlingShare  = 16  // settling needs new rows of at least 1/settlingShare of all rows
	settlingLeast  = 256 // and at least this many new rows
)

// Unsettled reports whether the network wants another MIX, even without new rows.
func (n *Network) Unsettled() bool { return n.settling > 0 && len(n.ring.examples) > 0 }

// settled returns a copy of the weights that has replayed the ring.
func (n *Network) settled(c *Context) *weights {
	const parts, most = 16, 4096
	w, rows := new(weights), len(n.ring.examples)
	w.set(&n.weights)
	var p Pass
	for part := range uint64(parts) {
		for i := range uint64(min(rows, most)/parts + 1) {
			w.step(&p, c, &n.ring, n.ring.draw(rows, layers.Scramble(n.ring.added<<32+n.settling<<24+part<<16+i)))
		}
		w.decay(1, 1.0/8)
	}
	return w
}

// Put adds the result of a MIX. numbers maps the result's labels to local labels or -1, and is nil for a
// regression. included reports whether the result has the last diff, and alone whether it has no rows of
// other servers. outdated reports whether a replay of the ring could undo what the result has learned.
func (n *Network) Put(result *Diff, numbers []int, included, alone, outdated bool) {
	n.unsettled += uint64(result.own.seen)
	if much := max(settlingLeast, result.rows/settlingShare); outdated {
		n.unsettled, n.settling = 0, 0
	} else if float64(n.unsettled) >= much {
		n.unsettled, n.settling = 0, settlingRounds
	} else if result.own.seen < much/8 && n.settling > 0 {
		n.settling--
	}
	if included {
		n.own, n.mixed = progress{n.own.seen - n.sent.seen, n.own.trained - n.sent.trained}, n.sentRows
	}
	if result.own.trained > 0 {
		result.relabel(numbers)
		n.base.advance(&result.delta)
		isOwn := alone && result.own.trained == n.sent.trained
		if isOwn && n.own.trained > 0 {
			n.decayed = n.unsent
		} else {
			n.set(&n.base)
			n.trained, n.own.trained = n.mixed, 0
		}
	}
	n.rows = result.rows + n.own.seen
	n.lacksWeights = result.own.seen > 0 && result.own.trained == 0
}

// Fold averages the weights of diffs by the rows that they have learned. The zero value is empty.
type Fold struct {
	before  float64 // the number of rows learned in earlier MIX rounds
	sum     progress
	average mean
	busiest Diff
}

// Add adds a diff. numbers maps the diff's labels to the fold's, as for Put.
func (f *Fold) Add(d *Diff, numbers []int) {
	f.before = max(f.before, d.rows-d.own.seen)
	f.sum = progress{f.sum.seen + d.own.seen, f.sum.trained + d.own.trained}
	d.relabel(numbers)
	if d.own.trained > 0 {
		f.average.add(&d.delta, d.own.trained)
	}
	if d.own.trained > f.busiest.own.trained {
		f.busiest = Diff{delta{d.decay, d.keys, append(f.busiest.steps[:0], d.steps...)}, d.rows, d.own}
	}
}

// Result returns the average. Networks that have learned most of what they know on their own have given
// their units different meanings, and their average would be worse than each. The result then has the
// weights of the busiest server.
func (f *Fold) Result() *Diff {
	result := &Diff{f.busiest.delta, f.before + f.sum.seen, f.sum}
	if f.sum.trained <= 1000+4*f.before {
		result.delta = f.average.result()
	}
	return result
}

// appendCounts appends an array with rows, seen and trained.
func appendCounts(b []byte, rows float64, own progress) []byte {
	return flat.Append(b, []float64{rows, own.seen, own.trained})
}

func readCounts(d *mpack.Decoder) (rows float64, own progress) {
	var counts [3]float64
	flat.Fill(d, counts[:], 1e18)
	flat.Require(d, min(counts[0], counts[1]) >= 0 && (counts[2] == 0 || counts[2] >= 1))
	return counts[0], progress{counts[1], counts[2]}
}

// Append appends [counts, delta].
func (d *Diff) Append(b []byte) []byte {
	return d.delta.append(appendCounts(mpack.AppendArrayHeader(b, 2), d.rows, d.own))
}

// Size returns about how many bytes Append appends. d may be nil.
func (d *Diff) Size() int {
	if d == nil {
		return 0
	}
	return 4*len(d.keys) + len(d.steps)
}

// ReadDiff reads what Diff.Append wrote with at most the given number of labels.
func ReadDiff(d *mpack.Decoder, labels int) *Diff {
	d.ArrayOf(2)
	rows, own := readCounts(d)
	return &Diff{readDelta(d, labels), rows, own}
}

// Pack appends [counts, weights] and, if the weights have changed since the last MIX, their decay
// and their earlier values. The rows of the ring are not part of a model.
func (n *Network) Pack(b []byte) []byte {
	if !n.shared || n.own.trained == 0 {
		return n.weights.append(appendCounts(mpack.AppendArrayHeader(b, 2), n.rows, n.own))
	}
	b = n.weights.append(appendCounts(mpack.AppendArrayHeader(b, 4), n.rows, n.own))
	return n.base.append(flat.Append(b, n.decayed[:]))
}

// Unpack reads what Pack wrote. With common, it leaves out what has been learned since the last MIX.
func Unpack(d *mpack.Decoder, labels int, shared, common bool) *Network {
	n, parts := New(shared), d.Array()
	n.rows, n.own = readCounts(d)
	n.weights = readWeights(d, labels)
	if parts == 4 {
		n.decayed, n.base = readDecay(d), readWeights(d, labels)
	} else if flat.Require(d, parts == 2) && shared {
		n.base.set(&n.weights)
	}
	if !shared {
		n.base = weights{}
	} else if common {
		n.set(&n.base)
		n.rows, n.own = max(n.rows-n.own.seen, 0), progress{}
	}
	return n
}

// AppendState appends what checkpoints have besides the model: [ring, [trained, mixed, unsettled, settling]].
func (n *Network) AppendState(b []byte) []byte {
	return flat.Append(n.ring.append(mpack.AppendArrayHeader(b, 2)), []uint64{n.trained, n.mixed, n.unsettled, n.settling})
}

// ReadState reads what AppendState wrote.
func (n *Network) ReadState(d *mpack.Decoder, c *Context) {
	d.ArrayOf(2)
	r, counts := readRing(d, c), flat.Read[uint64](d)
	if flat.Require(d, len(counts) == 4 && counts[0] <= r.added && counts[1] <= counts[0]) {
		n.local = local{r, counts[0], exchange{mixed: counts[1], unsettled: counts[2], settling: counts[3]}}
	}
}
