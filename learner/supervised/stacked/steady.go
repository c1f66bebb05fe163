package stacked

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/steady"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A regression has two blends of its experts. The stack and the trend follow the latest rows. The steady blend answers instead
// for noisy targets whose level lasts, so that the estimates add up. No expert learns from it.

// steadyMembers has the numbers in the stack of the steady blend's single experts.
var steadyMembers = [...]int{
	steady.Linear:     averaged,
	steady.LinearLog:  averaged + logarithm,
	steady.Network:    averaged + networked,
	steady.NetworkLog: averaged + networked + logarithm,
}

// hasPositiveTargets reports whether the steady blend can learn: no target is negative, and they are not all the same.
func (e *ensemble) hasPositiveTargets() bool {
	t := &e.target
	return t.Least >= 0 && t.Raw.Mean > 0 && t.Raw.Deviation > 0
}

// isSteady reports whether the steady blend answers.
func (e *ensemble) isSteady() bool {
	return e.regression && e.hasPositiveTargets() && e.steady.Applies(e.rows())
}

// steadyAnswers returns the answers in a scratch for the steady blend, as multiples of the mean in the targets' scale. The
// experts move with that scale whenever it is rebuilt.
func (e *ensemble) steadyAnswers(s *Scratch) (answers steady.Answers) {
	scale := &e.target.Raw
	for k, expert := range steadyMembers {
		if e.network == nil {
			expert &^= networked
		}
		answers[k] = scale.Value(s.answers[expert][0])
	}
	answers[steady.Following] = s.following

	for k, answer := range answers {
		answers[k] = min(max(answer/scale.Mean, 0), steady.LargestAnswer)
	}
	return answers
}

// learnSteady gives a row to the steady blend, before the experts and the shape of the targets learn it.
func (m *Model) learnSteady(x *example, s *Scratch) {
	e := &m.ensemble
	if e.target.Least < 0 {
		return
	}

	target := min(max(x.truth.Target, 0), e.target.Credible())
	if !x.duplicate && s.duty != resting && e.hasPositiveTargets() {
		e.steady.Fit(&steady.Row{Target: target, Weight: x.truth.Weight, Answers: e.steadyAnswers(s), Following: s.following})
	}
	e.steady.Count(target, x.Weight)
	if !m.options.Shared {
		e.steady.Share()
	}
}

// measureNetwork tells the steady blend the mean answers to the kept rows, after the network has changed.
func (r *rehearsal) measureNetwork(e *ensemble) {
	const fewestRows = 100
	var means steady.Answers
	rows, weights := 0, 1e-100
	for truth, s := range r.recall(e, slices.Values(r.reservoir.rows), nil) {
		e.consult(s, true)
		rows++
		weights += truth.Weight
		for k, answer := range e.steadyAnswers(s) {
			means[k] += (answer - means[k]) * truth.Weight / weights
		}
	}

	if rows >= fewestRows {
		e.steady.SetMeansOfNetwork(&means)
	}
}

// steadyMarker begins the steady blend of a stored model.
const steadyMarker = "jubatus steady"

// PackSteady appends [marker, blend], unless the steady blend is empty. It must come last, where a server of 1.10.0
// ignores it when it fetches the model during a rolling upgrade.
func (m *Model) PackSteady(b []byte) []byte {
	blend := &m.ensemble.steady.State
	if blend.Empty() {
		return b
	}
	return blend.Append(mpack.AppendRaw(mpack.AppendArrayHeader(b, 2), steadyMarker))
}

// UnpackSteady reads what PackSteady wrote, and leaves the reader unchanged if that was nothing. Its commit must follow that of Unpack.
func (m *Model) UnpackSteady(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	ahead := *r
	d := mpack.Decode(&ahead)
	if d.Array() != 2 || string(d.Raw()) != steadyMarker {
		return func() {}, nil
	}

	blend := steady.Read(d)
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("steady blend: %w", err)
	}
	if from == engine.FromPeer {
		blend.DropOwn()
	}
	*r = ahead
	return func() { m.ensemble.steady = steady.Blend{State: blend} }, nil
}

// encodeSteady returns a blend for a diff, or nil if it is empty.
func encodeSteady(blend *steady.State) []byte {
	if blend.Empty() {
		return nil
	}
	return blend.Append(nil)
}

// decodeSteady reverses encodeSteady. If that fails, it also fails from, the decoder that the bytes came from.
func decodeSteady(from *mpack.Decoder, encoded []byte) steady.State {
	if len(encoded) == 0 {
		return steady.State{}
	}
	d := mpack.Decode(new(mpack.NewReader(encoded)))
	blend := steady.Read(d)
	from.Fail(d.Err())
	return blend
}
