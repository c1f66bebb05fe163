package calibration

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/kernels/fastexp"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// With more than fewLabels labels, the probabilities below the bin sparseFloor, which begins at 0.7
// %, count as 0. The cost of an answer then hardly grows with the number of labels.
const (
	fewLabels   = 4
	sparseFloor = evenBin - 5*binsPerUnit
)

// Weights are limited, so that their sums fit a float32.
const lightest, heaviest = 1e-15, 1e15

// Answer is what Thresholds keeps of a classifier's answer to an example.
type Answer struct {
	label  []byte // the correct label
	bin    int    // the bin of the correct label's probability
	weight float32
	floor  int    // see tally.floor
	others []miss // the wrong labels that are not in bin 0
}

type miss struct {
	label string
	bin   int
}

// Set sets the answer to an example with a label and a weight. The softmax of the scores gives the probabilities, and name returns
// the label of a score. There must be at least two scores.
func (a *Answer) Set(label []byte, weight float64, scores []float64, name func(place int) string) {
	*a = Answer{label: label, weight: float32(min(max(weight, lightest), heaviest)), others: a.others[:0]}
	if len(scores) == 2 {
		a.place(name(0), scores[0]-scores[1])
		a.place(name(1), scores[1]-scores[0])
		return
	}

	if len(scores) > fewLabels {
		a.floor = sparseFloor
	}
	top := scores[0]
	for _, score := range scores { // slices.Max is slower, because it looks for NaN
		if score > top {
			top = score
		}
	}
	sum := 0.0
	for _, score := range scores {
		sum += fastexp.Of(score - top)
	}

	// Labels with less than the probability of the bin below the floor need no logarithm.
	lowest := top + math.Log(sum*lowestIn(max(a.floor-1, 0)))
	for place, score := range scores {
		if score >= lowest {
			rest := max(sum-fastexp.Of(score-top), 0)
			a.place(name(place), score-top-math.Log(rest))
		}
	}
}

func (a *Answer) place(label string, logOdds float64) {
	switch bin := binOf(logOdds); {
	case bin == 0 || bin < a.floor:
	case label == string(a.label):
		a.bin = bin
	default:
		a.others = append(a.others, miss{label, bin})
	}
}

// Append appends the answer for Thresholds.AddEncoded: its label, bin, weight and floor, and {other label: bin}.
func (a *Answer) Append(b []byte) []byte {
	b = mpack.AppendInt(mpack.AppendRaw(b, a.label), int64(a.bin))
	b = mpack.AppendInt(mpack.AppendFloat32(b, a.weight), int64(a.floor))
	b = mpack.AppendMapHeader(b, len(a.others))
	for _, other := range a.others {
		b = mpack.AppendInt(mpack.AppendRaw(b, other.label), int64(other.bin))
	}
	return b
}

func (a *Answer) read(d *mpack.Decoder) {
	*a = Answer{label: d.Raw(), bin: readBin(d), weight: float32(readSum(d)), floor: readBin(d), others: a.others[:0]}
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		a.others = append(a.others, miss{d.String(), readBin(d)})
	}
}
