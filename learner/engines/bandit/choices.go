package bandit

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"sync"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// choices are the choices of this server that can still get a reward. They are not part of the model,
// but the store may keep them through a restart. They may be used concurrently.
type choices struct {
	mu     sync.Mutex
	store  *waiting.Store // holds the contexts; an answer is the choice's sequence number and its arm
	random *rand.Rand

	first uint64         // the sequence number of queue[0]; earlier choices have been learned
	queue []waiting.Key  // the keys of all later choices; zero for choices that have been learned
	open  map[string]int // by arm: how many queued choices have not been learned

	counterfactuals counterfactuals

	late  lateness
	since uint64 // the sequence number at which late starts counting

	// replaced is the value of first when the model was last replaced. The current model may lack the zeros of earlier choices.
	replaced uint64
}

// atOnce limits the zeros that one call learns, unless the store is full.
const atOnce = 256

func newChoices(o adaptiveOptions, env engine.Env) *choices {
	stream := uint32(0)
	if env.Cluster { // all servers of a cluster have the same seed
		stream = crc32.ChecksumIEEE([]byte(env.ID))
	}
	return &choices{
		store: waiting.New(env.ID, env.Now, o.timeout, true), open: map[string]int{},
		random: rand.New(rand.NewPCG(uint64(o.seed), uint64(stream))),
	}
}

// unlearnedZeros appends for each available arm how many of its open choices probably have the
// reward 0, although the rewards of later ones have been learned.
func (c *choices) unlearnedZeros(dst []float64, a *arms, available []uint32) []float64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	share := min(c.late.overtakenZeros(c.first-c.since)/float64(max(c.count(), 1)), 1)
	for _, arm := range available {
		dst = append(dst, share*float64(c.open[a.list[arm].name]))
	}
	return dst
}

// draw draws the place of an available arm, and keeps the choice with its encoded context.
func (c *choices) draw(o offer, a *arms, available []uint32, context []byte) (id string, place int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	place = pick(o.probabilities, c.random.Float64())
	number := c.first + uint64(len(c.queue))
	c.counterfactuals.add(number, o, place)

	name := a.list[available[place]].name
	c.open[name]++
	id = c.store.Add(context, append(binary.LittleEndian.AppendUint64(nil, number), name...))
	c.queue = append(c.queue, waiting.KeyOf(id))
	return id, place
}

func readChoice(e waiting.Entry) (o feedback, number uint64) {
	return feedback{arm: e.Answer[8:], context: e.Data, presumed: e.Settled}, binary.LittleEndian.Uint64(e.Answer)
}

// resume continues with the choices that the store has kept through a restart.
func (c *choices) resume() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.store.Stored(func(key waiting.Key, e waiting.Entry) {
		o, number := readChoice(e)
		if len(c.queue) == 0 {
			c.first = number
			if o.presumed {
				c.first++
				return
			}
		}
		for ; c.first+uint64(len(c.queue)) < number; c.late.earlier++ {
			c.queue = append(c.queue, waiting.Key{})
		}
		if o.presumed {
			key = waiting.Key{}
		} else {
			c.open[string(o.arm)]++
		}
		c.queue = append(c.queue, key)
	})
	c.since = c.first
}

// settle returns the feedback on a choice with a reward, and its sequence number. It closes the
// choice if it was open.
func (c *choices) settle(e waiting.Entry, reward float64) (o feedback, number uint64) {
	o, number = readChoice(e)
	o.reward = reward
	if !e.Inherited {
		o.random = c.counterfactuals.byChoice[number]
		c.counterfactuals.observe(o)
	}
	if !o.presumed && !e.Inherited {
		if i := number - c.first; i < uint64(len(c.queue)) {
			c.queue[i] = waiting.Key{}
		}
		if c.open[string(o.arm)]--; c.open[string(o.arm)] == 0 {
			delete(c.open, string(o.arm))
		}
	}
	return o, number
}

// end is like settle for a choice that has left the store.
func (c *choices) end(e waiting.Entry, reward float64) (o feedback, number uint64) {
	o, number = c.settle(e, reward)
	if !e.Inherited {
		delete(c.counterfactuals.byChoice, number)
	}
	return o, number
}

var errNoChoice = fmt.Errorf("%w: it has its reward already, it has counted as 0 "+
	"after reward_timeout or too many later choices, or the server was restarted without a state directory", outcome.NoChoice)

// take ends the choice with an id.
func (c *choices) take(id string, reward float64) (feedback, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, err := c.store.Take(id)
	if err != nil {
		return feedback{}, errNoChoice
	}
	o, number := c.end(e, reward)
	if e.Inherited { // the choice's number belongs to another server
		return o, nil
	}
	o.presumed = o.presumed && number >= c.replaced
	c.late.reward(max(number, c.since)-c.since, reward)
	return o, nil
}

// zeros returns choices that are now presumed to have the reward 0, because they have expired or been overtaken.
func (c *choices) zeros() (list []feedback) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.store.Expired(atOnce) {
		if o, _ := c.end(e, 0); !o.presumed {
			list = append(list, o)
		}
	}
	for ; len(c.queue) > 0; c.first, c.queue = c.first+1, c.queue[1:] {
		if c.queue[0] == (waiting.Key{}) {
			continue
		}
		if len(list) >= atOnce || !c.late.overdue(c.first-c.since) {
			break
		}
		if e, ok := c.store.Settle(c.queue[0]); ok {
			o, _ := c.settle(e, 0)
			list = append(list, o)
		}
	}
	return list
}

// len returns the number of open choices.
func (c *choices) len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.count()
}

func (c *choices) count() (n int) {
	for _, open := range c.open {
		n += open
	}
	return n
}

func (c *choices) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counterfactuals = counterfactuals{}
	if c.store.Preserving() {
		c.replaced = c.first
		return
	}
	c.store.Clear()
	clear(c.open)
	c.queue = nil
	c.late = lateness{}
	c.first, c.since, c.replaced = 0, 0, 0
}

// modelReplaced is called when another model takes over the choices.
func (c *choices) modelReplaced() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.replaced = c.first
}
