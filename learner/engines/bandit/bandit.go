// Package bandit solves multi-armed bandit problems: it chooses among several
// arms, learns from their rewards, and balances using the best arm against
// trying the others. Many players share the arms, but each has its own
// statistics. The method adaptive also chooses by a context.
package bandit

import (
	"errors"
	"fmt"
	"math"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Bandit is the engine of the bandit service.
type Bandit struct {
	options
	cluster  bool // whether changes may be replayed on the model of another server
	arms     *arms
	players  players
	random   *mt19937.Source // shared by all players, never reset
	history  history         // memory that choosing an arm reuses
	name     []byte          // reusable buffer for tried
	mixables []engine.Mixable
	quality  *evaluation.Rewards // nil if evaluation is off
}

// New builds a bandit from its configuration. Errors are those of package
// config.
func New(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	if method, ok := cfg.Member("method"); ok && method.Str == adaptiveMethod {
		return newAdaptive(cfg, env)
	}
	_, cfg, err := edition.Read(cfg)
	if err != nil {
		return nil, err
	}
	evaluate, cfg, err := evaluation.Read(cfg)
	if err != nil {
		return nil, err
	}
	o, err := readOptions(cfg, env.Now)
	if err != nil {
		return nil, err
	}
	b := &Bandit{options: o, cluster: env.Cluster, arms: newArms(), random: mt19937.New(o.seed)}
	b.players = players{shared.New(tallies(b.arms))}
	b.mixables = []engine.Mixable{b.players}
	if evaluate {
		b.quality = evaluation.NewRewards(env)
	}
	return b, nil
}

// Handlers implements engine.Engine.
func (b *Bandit) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{
		"choose":          needsAdaptive,
		"choose_among":    needsAdaptive,
		"reward":          needsAdaptive,
		"train":           needsAdaptive,
		"get_columns":     needsAdaptive,
		"register_arm":    engine.Do1(b.registerArm),
		"delete_arm":      engine.Do1(b.deleteArm),
		"select_arm":      b.selectArm,
		"register_reward": b.registerReward,
		"get_arm_info":    engine.Append1(b.getArmInfo),
		"get_arms":        engine.Append0(b.getArms),
		"reset":           engine.Do1(b.reset),
		"get_evaluation":  b.getEvaluation,
		"clear":           engine.Do0(b.clear),
	}
}

func needsAdaptive(*engine.Call) error {
	return fmt.Errorf(`%w: "jubatus config bandit" prints its configuration`, outcome.NoContexts)
}

func (b *Bandit) registerArm(name []byte) (bool, error) { return b.arms.register(name), nil }

// deleteArm deletes an arm with all players' results.
func (b *Bandit) deleteArm(name []byte) (bool, error) {
	arm, place := b.arms.find(name)
	if place < 0 {
		return false, nil
	}
	for parts := range b.players.All {
		for i := range parts {
			parts[i].remove(arm)
		}
	}
	b.arms.remove(arm)
	return true, nil
}

var errNoArm = errors.New("arm is not registered")

func (b *Bandit) selectArm(c *engine.Call) error {
	player, err := c.Args.Raw()
	if err != nil {
		return err
	}
	c.Acquire()
	if len(b.arms.order) == 0 {
		return errNoArm
	}
	b.history.load(b.arms, b.find(player))
	place := b.method.choose(&b.history, b.parameter, b.random)
	if b.assumeUnrewarded {
		if place = b.tried(c, place); place < 0 {
			return errNoArm
		}
		b.own(player).add(b.arms.order[place], place, armInfo{pulls: 1})
		b.quality.Choose()
	}
	c.Out = mpack.AppendRaw(c.Out, b.arms.list[b.arms.order[place]].name)
	return nil
}

// tried returns the place of the arm that a call pulls: chosen or, in a replay, the arm recorded in
// the journal. It returns -1 if that arm was deleted.
func (b *Bandit) tried(c *engine.Call, chosen int) int {
	if !b.cluster && !c.Replaying() {
		return chosen
	}
	name, err := c.Bytes(func() ([]byte, error) {
		b.name = append(b.name[:0], b.arms.list[b.arms.order[chosen]].name...)
		return b.name, nil
	})
	if err != nil { // recorded by a standalone server, which replays calls on its own model
		return chosen
	}
	_, place := b.arms.find(name)
	return place
}

var errReward = errors.New("reward is not in {0,1}")

// registerReward reads [player, arm, reward].
func (b *Bandit) registerReward(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	player, name, reward := d.Raw(), d.Raw(), d.Float64()
	if err := d.Err(); err != nil {
		return err
	}
	c.Acquire()
	known, err := b.reward(c, player, name, reward)
	if err != nil {
		return err
	}
	c.Out = mpack.AppendBool(c.Out, known)
	return nil
}

func (b *Bandit) reward(c *engine.Call, player, name []byte, reward float64) (known bool, err error) {
	if b.method.binary && reward != 0 && reward != 1 {
		return false, errReward
	}
	if err := finite.Check("the reward", reward); err != nil {
		return false, err
	}
	arm, place := b.arms.find(name)
	if place < 0 {
		if b.method.lenient {
			return false, nil
		}
		b.own(player) // creates the player, so that reset finds it
		return false, outcome.UnknownArm.With(name)
	}
	gain := armInfo{weight: reward}
	if b.method.gain != nil {
		gain.weight = b.gain(c, player, place, reward)
	}
	if !b.assumeUnrewarded {
		gain.pulls = 1
	}
	b.own(player).add(arm, place, gain)
	if b.assumeUnrewarded {
		b.quality.Credit(evaluation.Pull{Reward: reward})
	} else {
		b.quality.Add(evaluation.Pull{Reward: reward})
	}
	return true, nil
}

// gain returns what a reward adds to the weight of an arm, which depends on the model. A replay
// uses the recorded gain.
func (b *Bandit) gain(c *engine.Call, player []byte, place int, reward float64) float64 {
	compute := func() float64 {
		b.history.load(b.arms, b.find(player))
		return b.method.gain(&b.history, b.parameter, place, reward)
	}
	if b.cluster || c.Replaying() {
		bits, err := c.Number(func() (uint64, error) { return math.Float64bits(compute()), nil })
		if err == nil {
			return math.Float64frombits(bits)
		}
	}
	return compute() // standalone servers record nothing
}

func (b *Bandit) getEvaluation(call *engine.Call) error {
	if b.quality == nil {
		return evaluation.ErrOff
	}
	call.Acquire()
	call.Out = b.quality.Respond(call.Out, call.Args)
	return nil
}

var _ engine.Evaluated = (*Bandit)(nil)

// Quality implements engine.Evaluated.
func (b *Bandit) Quality() []engine.Metric { return b.quality.Quality() }

// getArmInfo appends {arm: [pulls, weight]} of all arms in the order of their
// names, whether or not the player exists.
func (b *Bandit) getArmInfo(out, player []byte) ([]byte, error) {
	parts := b.find(player)
	out = mpack.AppendMapHeader(out, len(b.arms.sorted))
	for i, arm := range b.arms.sorted {
		out = mpack.AppendRaw(out, b.arms.list[arm].name)
		out = sum(parts, arm, i).append(out)
	}
	return out, nil
}

// getArms appends the sums of all players' results with each arm.
func (b *Bandit) getArms(out []byte) []byte {
	totals := make([]armInfo, len(b.arms.list))
	for parts := range b.players.All {
		for i := range parts {
			for _, c := range parts[i].cells {
				totals[c.arm] = totals[c.arm].plus(c.armInfo)
			}
		}
	}
	out = mpack.AppendMapHeader(out, len(b.arms.sorted))
	for _, arm := range b.arms.sorted {
		out = totals[arm].append(mpack.AppendRaw(out, b.arms.list[arm].name))
	}
	return out
}

// reset deletes a player on this server.
func (b *Bandit) reset(player []byte) (bool, error) {
	row := b.players.Find(player)
	if row < 0 {
		return false, nil
	}
	b.players.Remove(row)
	return true, nil
}

func (b *Bandit) clear() (bool, error) {
	*b.arms = *newArms()
	b.players.Clear()
	b.quality.Clear()
	return true, nil
}

// find returns the parts of a player's tally, empty if there is none.
func (b *Bandit) find(player []byte) *shared.Parts[tally] {
	if row := b.players.Find(player); row >= 0 {
		return b.players.Parts(row)
	}
	return &shared.Parts[tally]{}
}

// fewArms is the maximum number of arms for which a tally starts with all of
// them, tried or not, as in the original. With more, that would take too much
// memory.
const fewArms = 256

// own returns the own part of a player's tally for modification.
func (b *Bandit) own(player []byte) *tally {
	t := b.players.Own(b.players.Row(player))
	if t.cells == nil && len(b.arms.order) <= fewArms {
		t.cells = make([]cell, 0, len(b.arms.order))
		for place, arm := range b.arms.order {
			t.add(arm, place, armInfo{})
		}
	}
	return t
}

// Status implements engine.Engine.
func (b *Bandit) Status(func(key, value string)) {}
