package bandit

import (
	"cmp"
	"errors"
	"sync"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file has the handlers for contexts. The journal records all that they learn, so a replay needs no open choices.

// scratch is the memory of a call, which later calls reuse.
type scratch struct {
	datum         datum.Datum
	vector, probe *fv.Vector
	encoded       []byte
	workspace     workspace

	available            []uint32 // the numbers of the arms to choose from
	byArm, sums          []sums
	expected, estimates  []estimate // indexed by arm number and by place, respectively
	zeros, probabilities []float64
}

func withScratch(handle func(c *engine.Call, s *scratch) error) engine.Handler {
	const large = 1 << 18 // bytes of arguments, after which the memory is not kept
	pool := sync.Pool{New: func() any { return &scratch{vector: &fv.Vector{}, probe: fv.NewProbe()} }}
	return func(c *engine.Call) error {
		s, size := pool.Get().(*scratch), c.Args.Len()
		err := handle(c, s)
		if size+cap(s.encoded) < large {
			pool.Put(s)
		}
		return err
	}
}

// feedback is a choice with its reward.
type feedback struct {
	arm      []byte
	reward   float64
	context  []byte // the context datum, in MessagePack
	presumed bool   // whether the choice has already been learned with a presumed reward of 0

	// The following fields are only used for the evaluation.
	origin evaluation.Origin
	random evaluation.Counterfactual
}

func readFeedback(r *mpack.Reader) (o feedback, err error) {
	d := mpack.Decode(r)
	d.ArrayOf(3)
	o.arm, o.reward, o.context = d.Raw(), d.Float64(), mpack.Read(d, (*mpack.Reader).Object)
	o.origin = evaluation.Logged
	d.Fail(finite.Check("the reward", o.reward))
	return o, d.Err()
}

func (o feedback) append(b []byte) []byte {
	return append(mpack.AppendFloat64(mpack.AppendRaw(mpack.AppendArrayHeader(b, 3), o.arm), o.reward), o.context...)
}

// convert sets v to the features of an encoded context. The converter learns from it unless v is s.probe.
func (a *adaptive) convert(context []byte, v *fv.Vector, s *scratch) error {
	r := mpack.NewReader(context)
	if err := s.datum.Decode(&r); err != nil {
		return err
	}
	return a.Converter.ConvertUpdateSorted(&s.datum, v)
}

// choose returns a handler that chooses among the arms that available appends, given the further arguments.
func (a *adaptive) choose(available func(dst []uint32, args *mpack.Reader, a *arms) ([]uint32, error)) func(*engine.Call, *scratch) error {
	return func(c *engine.Call, s *scratch) error {
		context, err := c.Args.Object()
		if err != nil {
			return err
		}
		a.learnZeros(c, s)
		// Converting the context now rejects contexts that could not be learned later.
		s.probe.Call = c
		if err := a.convert(context, s.probe, s); err != nil {
			return err
		}
		c.RLock()
		if s.available, err = available(s.available[:0], &c.Args, a.Model.arms); err == nil {
			c.Out = a.appendChoice(c.Out, context, s)
		}
		return err
	}
}

func allArms(dst []uint32, _ *mpack.Reader, a *arms) ([]uint32, error) {
	if len(a.order) == 0 {
		return nil, errNoArms
	}
	return append(dst, a.order...), nil
}

var errNoneAvailable = errors.New("the list of available arms is empty")

// readAvailable reads names of arms, whose order and repetitions have no effect.
func readAvailable(dst []uint32, args *mpack.Reader, a *arms) ([]uint32, error) {
	d, listed := mpack.Decode(args), make([]bool, len(a.order))
	for range d.Array() {
		name := d.Raw()
		if _, place := a.find(name); place >= 0 {
			listed[place] = true
		} else {
			return nil, cmp.Or(d.Err(), errUnknownArm(name))
		}
	}
	for place, arm := range a.order {
		if listed[place] {
			dst = append(dst, arm)
		}
	}
	if len(dst) == 0 {
		d.Fail(errNoneAvailable)
	}
	return dst, d.Err()
}

// appendChoice chooses one of s.available for a context with the features s.probe.
func (a *adaptive) appendChoice(out, context []byte, s *scratch) []byte {
	m := a.Model
	s.byArm = m.contexts.rewards.load(s.byArm, rewardsID)
	all := total(valuesOf(s.sums[:0], m.arms.order, s.byArm))
	s.sums = valuesOf(s.sums[:0], s.available, s.byArm)

	s.expected = zeros(s.expected, m.arms)
	m.contexts.estimate(s.probe, s.expected, &s.workspace)
	s.estimates, s.zeros = valuesOf(s.estimates[:0], s.available, s.expected), a.choices.unlearnedZeros(s.zeros[:0], m.arms, s.available)
	pulls := min(all.n, m.contexts.features.horizon(all, len(s.available)))
	s.probabilities = probabilities(s.probabilities[:0], all, pulls, s.estimates, s.sums, s.zeros)

	id, place := a.choices.draw(offer{s.estimates, s.probabilities, all}, m.arms, s.available, context)
	out = mpack.AppendRaw(mpack.AppendArrayHeader(out, 3), id)
	return mpack.AppendFloat64(mpack.AppendRaw(out, m.arms.list[s.available[place]].name), s.probabilities[place])
}

func (a *adaptive) reward(c *engine.Call, s *scratch) error {
	d := mpack.Decode(&c.Args)
	id, reward := d.String(), d.Float64()
	d.Fail(finite.Check("the reward", reward))
	if d.Err() != nil {
		return d.Err()
	}
	o := feedback{reward: reward, presumed: true} // only corrections are replayed as this method
	if !c.Replaying() {
		var err error
		if o, err = a.choices.take(id, reward); err != nil {
			return err
		}
		a.learnZeros(c, s)
	}
	learned, err := a.conclude(c, o, s)
	c.Out = mpack.AppendBool(c.Out, learned)
	return err
}

// learnZeros learns the reward 0 for choices whose reward did not arrive in time.
func (a *adaptive) learnZeros(c *engine.Call, s *scratch) {
	for _, o := range a.choices.zeros() {
		a.conclude(c, o, s) //nolint:errcheck // a context that no longer fits the columns is not the caller's fault
	}
}

// conclude learns the feedback on a choice, even if the client has disconnected. It is journaled as
// a call of train, or if it corrects a presumed 0, as this call together with the choice.
func (a *adaptive) conclude(c *engine.Call, o feedback, s *scratch) (learned bool, err error) {
	v := s.vector
	if o.presumed {
		v = s.probe // the converter has learned the context
		if o.arm, err = c.Bytes(func() ([]byte, error) { return o.arm, nil }); err == nil {
			o.context, err = c.Bytes(func() ([]byte, error) { return o.context, nil })
		}
	}
	v.Call = nil
	if err == nil {
		err = a.convert(o.context, v, s)
	}
	if err != nil {
		return false, err
	}
	if !o.presumed {
		s.encoded = o.append(mpack.AppendArrayHeader(s.encoded[:0], 1))
		c.Instead("train", s.encoded)
	}
	return a.learn(c, o, v, s), nil
}

// learn learns feedback whose context has the features v. It reports whether the arm exists.
func (a *adaptive) learn(c *engine.Call, o feedback, v *fv.Vector, s *scratch) bool {
	c.Lock()
	defer c.Unlock()
	arm, place := a.Model.arms.find(o.arm)
	evaluated := evaluation.Pull{Reward: o.reward, Origin: o.origin, Random: o.random}
	if c.Replaying() {
		evaluated.Origin = evaluation.Replayed
	}
	switch {
	case place < 0:
		return false
	case o.presumed:
		a.quality.Credit(evaluated)
	default:
		a.quality.Add(evaluated)
	}
	a.Model.contexts.learn(v, arm, o.reward, o.presumed, &s.workspace)
	c.Learned++
	return true
}

// train learns a list of logged choices, or nothing if one of them is not valid.
func (a *adaptive) train(c *engine.Call, s *scratch) error {
	n, err := c.Args.ArrayHeader()
	if err != nil {
		return err
	}
	for r, i := c.Args, 0; i < n && !c.Replaying(); i++ {
		if err := a.check(c, &r, s); err != nil {
			return err
		}
	}
	s.vector.Call = c
	for range n {
		list := c.Args.Rest()
		o, err := readFeedback(&c.Args)
		if err == nil {
			err = a.convert(o.context, s.vector, s)
		}
		if err != nil {
			return err
		}
		c.Part(list[:len(list)-c.Args.Len()], 1, n)
		a.learn(c, o, s.vector, s)
	}
	c.Out = mpack.AppendUint(c.Out, uint64(c.Learned))
	return nil
}

// check reads a logged choice, and returns why it cannot be learned.
func (a *adaptive) check(c *engine.Call, r *mpack.Reader, s *scratch) error {
	o, err := readFeedback(r)
	if err != nil {
		return err
	}
	c.RLock()
	_, place := a.Model.arms.find(o.arm)
	c.Unlock()
	if place < 0 {
		return errUnknownArm(o.arm)
	}
	s.probe.Call = c
	return a.convert(o.context, s.probe, s)
}
