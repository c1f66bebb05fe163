package bandit

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// adaptive is the engine of the recommended method. It takes any finite reward, can forget, and
// chooses for players as well as for contexts.
type adaptive struct {
	*vectors.Engine[*adaptiveModel]
	assumeUnrewarded bool
	choices          *choices
	quality          *evaluation.Rewards // nil if evaluation is off
}

func newAdaptive(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	evaluate, cfg, err := evaluation.Read(cfg)
	if err != nil {
		return nil, err
	}
	options, cfg, err := fv.ReadOptions(cfg, env.RemoteConfig)
	if err != nil {
		return nil, err
	}
	if options.Edition < edition.Second {
		return nil, config.Invalid(`the method "adaptive" of bandits needs "edition": 3`)
	}
	options.Predicts = true
	var o adaptiveOptions
	e, err := vectors.Build(cfg, options, env, func(_ string, parameter *config.Value, env engine.Env) (_ *adaptiveModel, err error) {
		o, err = readAdaptiveOptions(parameter, env.Now)
		return newAdaptiveModel(o.retention, mt19937.New(o.seed)), err
	}, adaptiveMethod)
	if err != nil {
		return nil, err
	}
	a := &adaptive{Engine: e, assumeUnrewarded: o.assumeUnrewarded, choices: newChoices(o, env)}
	if evaluate {
		a.quality = evaluation.NewRewards(env)
	}
	return a, nil
}

// Handlers implements engine.Engine.
func (a *adaptive) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{
		"register_arm":    engine.Do1(func(name []byte) (bool, error) { return a.Model.arms.register(name), nil }),
		"delete_arm":      engine.Do1(a.Model.deleteArm),
		"choose":          withScratch(a.choose(allArms)),
		"choose_among":    withScratch(a.choose(readAvailable)),
		"reward":          withScratch(a.reward),
		"train":           withScratch(a.train),
		"select_arm":      withScratch(a.selectArm),
		"register_reward": withScratch(a.registerReward),
		"get_arm_info":    engine.Append1(a.getArmInfo),
		"get_arms":        engine.Append0(a.getArms),
		"reset":           engine.Do1(a.Model.players.reset),
		"get_columns":     engine.Append0(a.Converter.AppendColumns),
		"get_evaluation":  a.quality.Handler(),
		"clear":           a.clear,
	}
}

var errNoArms = errors.New("there are no arms to choose from: add some with register_arm")

func errUnknownArm(name []byte) error {
	return fmt.Errorf("there is no arm %.100q: add it with register_arm", name)
}

func (a *adaptive) selectArm(c *engine.Call, s *scratch) error {
	player, err := c.Args.Raw()
	if err != nil {
		return err
	}
	c.Acquire()
	m := a.Model
	if len(m.arms.order) == 0 {
		return errNoArms
	}
	s.sums = valuesOf(s.sums[:0], m.arms.order, m.players.remembered(player, &s.workspace))
	chosen := m.arms.list[m.arms.order[sampleBest(s.sums, m.random)]].name
	// A replay, possibly on another server's model, counts the arm that the client received.
	name, err := c.Bytes(func() ([]byte, error) { return []byte(chosen), nil })
	if err != nil {
		return err
	}
	if arm, place := m.arms.find(name); a.assumeUnrewarded && place >= 0 {
		m.players.learn(player, arm, sums{n: 1}, &s.workspace)
		a.quality.Choose()
	}
	c.Out = mpack.AppendRaw(c.Out, name)
	return nil
}

func (a *adaptive) registerReward(c *engine.Call, s *scratch) error {
	d := mpack.Decode(&c.Args)
	player, name, reward := d.Raw(), d.Raw(), d.Float64()
	d.Fail(finite.Check("the reward", reward))
	if d.Err() != nil {
		return d.Err()
	}
	c.Acquire()
	arm, place := a.Model.arms.find(name)
	switch {
	case place < 0:
		return errUnknownArm(name)
	case a.assumeUnrewarded:
		a.Model.players.learn(player, arm, sums{0, reward, reward * reward}, &s.workspace)
		a.quality.Credit(evaluation.Pull{Reward: reward})
	default:
		a.Model.players.learn(player, arm, sums{1, reward, reward * reward}, &s.workspace)
		a.quality.Add(evaluation.Pull{Reward: reward})
	}
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

func (a *adaptive) getArmInfo(out, player []byte) ([]byte, error) {
	return a.appendArms(out, a.Model.players.load(nil, player)), nil
}

func (a *adaptive) getArms(out []byte) []byte {
	m := a.Model
	byArm := m.contexts.rewards.load(nil, rewardsID)
	var ofPlayer []sums
	for _, player := range m.players.IDs() {
		ofPlayer = m.players.load(ofPlayer, []byte(player))
		for arm, s := range ofPlayer {
			byArm[arm] = byArm[arm].plus(1, s)
		}
	}
	return a.appendArms(out, byArm)
}

// appendArms appends {arm: [pulls, sum of rewards]} in the order of the names.
func (a *adaptive) appendArms(out []byte, byArm []sums) []byte {
	arms := a.Model.arms
	out = mpack.AppendMapHeader(out, len(arms.sorted))
	for _, arm := range arms.sorted {
		out = armInfo{int64(math.Round(byArm[arm].n)), byArm[arm].sum}.append(mpack.AppendRaw(out, arms.list[arm].name))
	}
	return out
}

func (a *adaptive) clear(c *engine.Call) error {
	err := a.Clear(c)
	a.choices.clear()
	a.quality.Clear()
	return err
}

// Waiting implements engine.Predictor.
func (a *adaptive) Waiting() *waiting.Store { return a.choices.store }

// Resume implements engine.Resumer.
func (a *adaptive) Resume() { a.choices.resume() }

// NewEpoch implements engine.EpochAware.
func (a *adaptive) NewEpoch() {
	a.choices.modelReplaced()
	a.quality.Restart()
}

// Status implements engine.Engine.
func (a *adaptive) Status(set func(key, value string)) {
	a.Model.Status(set)
	a.Converter.ColumnsStatus(set)
	set("num_open_choices", strconv.Itoa(a.choices.len()))
}

var _ engine.Evaluated = (*adaptive)(nil)

// Quality implements engine.Evaluated.
func (a *adaptive) Quality() []engine.Metric { return a.quality.Quality() }
