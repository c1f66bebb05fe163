// Package paired compares a model and its challenger by their answers to the same examples.
//
// Each proxy keeps a Tally of the calls that it has copied, and records it in the coordination service. Decide gives
// the verdict on the tallies of all proxies.
package paired

import (
	"cmp"
	"math"

	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

// Tally is what one incarnation of a proxy has counted in a trial. Its arrays are indexed by wanted.Side, so they stay valid
// through promotions.
type Tally struct {
	Trial       string   `json:"trial"` // identifies the comparison; see wanted.Pair
	Incarnation string   `json:"run"`   // a random id of the proxy's incarnation
	Calls       [2]Calls `json:"calls"` // the calls that were copied to each side
	Pairs       Pairs    `json:"pairs"`
}

// Calls counts the calls that a proxy has copied to one model.
type Calls struct {
	Copied  uint64 `json:"copied"`            // updates that were executed
	Missed  uint64 `json:"missed"`            // updates that were not executed, for whatever reason
	Refused uint64 `json:"refused"`           // updates and predictions that the model has answered with an error
	Refusal string `json:"refusal,omitempty"` // the last error counted in Refused
}

// Plus returns the sum of two counts.
func (c Calls) Plus(o Calls) Calls {
	return Calls{c.Copied + o.Copied, c.Missed + o.Missed, c.Refused + o.Refused, cmp.Or(o.Refusal, c.Refusal)}
}

// Pairs has the sums over the examples that two models have answered. All but the counts of examples are weighted.
type Pairs struct {
	Models   [2]uint64         `json:"models"` // the trial.ModelID of each side's model
	Measure  trial.Measure     `json:"measure"`
	Examples uint64            `json:"examples"`
	Weight   float64           `json:"weight"`
	Sides    [2]Side           `json:"sides"`
	Labels   map[string]*Label `json:"labels,omitempty"`

	// These describe the differences of the losses, side 0 minus side 1.
	Squares   float64 `json:"squares"`
	Largest   float64 `json:"largest"`
	Blocks    []Block `json:"blocks"` // sums of successive examples; only the last can be incomplete
	BlockSize uint64  `json:"block_size"`
}

// Side has the sums for one model.
type Side struct {
	Loss    float64 `json:"loss"`    // the sum of the losses in trial.Score
	Squares float64 `json:"squares"` // the sum of their squares
	Wrong   float64 `json:"wrong"`
	// Unanswered counts the examples to which only this model had no answer, after its first answer.
	Unanswered uint64 `json:"unanswered"`
	Trained    bool   `json:"trained"`
	Silent     uint64 `json:"silent"` // like Unanswered, but before the model's first answer
}

// Label counts the examples of a label, and how many of them each model has predicted correctly.
type Label struct {
	Examples uint64    `json:"examples"`
	Found    [2]uint64 `json:"found"`
}

// Block has the sum of the loss differences of successive examples, and the sum of their weights.
type Block struct {
	Sum    float64 `json:"sum"`
	Weight float64 `json:"weight"`
}

const (
	// maxBlocks is the number of blocks at which adjacent blocks are merged in pairs.
	maxBlocks = 64
	// maxLabels bounds the size of a tally. Further labels count only in the sums.
	maxLabels = 200
	// maxLogLoss caps the log loss at that of a probability of 1e-6, so that no single answer decides a comparison.
	maxLogLoss = 13.8
	// maxTerm keeps all sums and their squares finite.
	maxTerm = 1e100
)

// Add adds both models' reports on one call. If a model has been replaced, the sums and that model's call counts are reset.
func (t *Tally) Add(reports [2]trial.Report) {
	p := &t.Pairs
	n := min(len(reports[0].Scores), len(reports[1].Scores))
	if n == 0 {
		return
	}
	if models := [2]uint64{reports[0].Model, reports[1].Model}; p.BlockSize == 0 || models != p.Models {
		for side, before := range p.Models {
			if before != 0 && before != models[side] {
				t.Calls[side] = Calls{}
			}
		}
		*p = Pairs{Models: models, Measure: reports[0].Measure, Labels: map[string]*Label{}, BlockSize: 1}
		if reports[1].Measure != p.Measure { // only one has probabilities
			p.Measure = trial.ErrorRate
		}
	}
	for i := range n {
		p.add([2]trial.Score{reports[0].Scores[i], reports[1].Scores[i]})
	}
}

func (p *Pairs) add(scores [2]trial.Score) {
	for i, s := range scores {
		side := &p.Sides[i]
		side.Trained = side.Trained || !s.None
		switch {
		case !s.None || scores[1-i].None:
		case side.Trained:
			side.Unanswered++
		default:
			side.Silent++
		}
	}
	weight := commonWeight(scores[0].Weight, scores[1].Weight)
	if scores[0].None || scores[1].None || !(weight > 0) {
		return
	}
	weight = min(weight, math.Sqrt(maxTerm))
	var losses [2]float64
	for i, s := range scores {
		losses[i] = p.Sides[i].add(s, weight, p.Measure)
	}
	p.countLabel(scores)
	p.addDifference(weight*(losses[0]-losses[1]), weight)
}

// commonWeight combines the weights that the two models report for an example. A model without a weight column reports 1.
func commonWeight(a, b float64) float64 {
	switch {
	case a == 1:
		return b
	case b == 1:
		return a
	}
	return (a + b) / 2
}

// add adds a score, and returns its loss by a measure.
func (s *Side) add(score trial.Score, weight float64, m trial.Measure) float64 {
	limit := maxLogLoss
	if m == trial.AbsoluteError {
		limit = math.Sqrt(maxTerm)
	}
	loss := score.Loss
	if !(loss < limit) {
		loss = limit
	}
	wrong := 1.0
	if score.Right {
		wrong = 0
	}
	s.Loss += weight * loss
	s.Squares += weight * loss * loss
	s.Wrong += weight * wrong
	if m == trial.ErrorRate {
		return wrong
	}
	return loss
}

func (p *Pairs) countLabel(scores [2]trial.Score) {
	if p.Measure == trial.AbsoluteError {
		return
	}
	l := p.Labels[string(scores[0].Label)]
	if l == nil && len(p.Labels) == maxLabels {
		return
	}
	if l == nil {
		l = new(Label)
		p.Labels[string(scores[0].Label)] = l
	}
	l.Examples++
	for i, s := range scores {
		if s.Right {
			l.Found[i]++
		}
	}
}

func (p *Pairs) addDifference(d, weight float64) {
	if p.Examples%p.BlockSize == 0 {
		if len(p.Blocks) == maxBlocks {
			p.joinBlocks()
		}
		p.Blocks = append(p.Blocks, Block{})
	}
	last := &p.Blocks[len(p.Blocks)-1]
	last.Sum += d
	last.Weight += weight
	p.Examples++
	p.Weight += weight
	p.Squares += d * d
	p.Largest = max(p.Largest, math.Abs(d))
}

// joinBlocks doubles the size of the blocks, which are all complete.
func (p *Pairs) joinBlocks() {
	for i := range maxBlocks / 2 {
		a, b := p.Blocks[2*i], p.Blocks[2*i+1]
		p.Blocks[i] = Block{a.Sum + b.Sum, a.Weight + b.Weight}
	}
	p.Blocks = p.Blocks[:maxBlocks/2]
	p.BlockSize *= 2
}
