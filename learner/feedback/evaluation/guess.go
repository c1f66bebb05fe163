package evaluation

import (
	"hash/fnv"

	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Guess is what the trivial baselines answer at some time. The zero value is no answer.
type Guess struct {
	known bool // whether the baselines have seen an example; otherwise the other fields mean nothing
	// usual is the most frequent label or the mean target. Labels are represented by their codes.
	usual, previous float64
}

// code returns a hash of a label that a float64 holds exactly. Waiting predictions store it.
func code(label []byte) float64 {
	h := fnv.New64a()
	h.Write(label)
	return float64(h.Sum64() % (1 << 53))
}

// Append appends [usual, previous], or nil. It follows the answer in a waiting prediction.
func (g Guess) Append(b []byte) []byte {
	if !g.known {
		return mpack.AppendNil(b)
	}
	return mpack.AppendFloat64(mpack.AppendFloat64(mpack.AppendArrayHeader(b, 2), g.usual), g.previous)
}

// Prediction is what a classifier or regression keeps until the label arrives. Its fields are stored as successive
// objects. Releases before 1.5.0 write only the first, and all releases ignore the fields that they do not know.
type Prediction struct {
	Answer []byte // the encoded scores or estimate
	Guess  Guess
	Extra  []byte            // a MessagePack raw whose meaning depends on the method; it may be missing
	Range  calibration.Range // a regression's range, as two numbers; missing if it is unknown
}

// ReadPrediction decodes the answer of a waiting entry. Fields that it lacks are zero.
func ReadPrediction(stored []byte) (p Prediction) {
	r := mpack.NewReader(stored)
	d := mpack.Decode(&r)
	p.Answer = mpack.Read(d, (*mpack.Reader).Object)
	if r.Len() > 0 && !r.SkipNil() {
		d.ArrayOf(2)
		p.Guess = Guess{usual: d.Float64(), previous: d.Float64()}
		p.Guess.known = d.Err() == nil
	}
	if r.Len() > 0 {
		p.Extra = d.Raw()
	}
	if r.Len() > 0 {
		p.Range = calibration.Range{Low: d.Float64(), High: d.Float64()}
		p.Range.Known = d.Err() == nil
	}
	return p
}
