package bandit

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"sync"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/pending"
)

// choices are the choices of this server that can still get a reward. They are not part of the model
// and end with the process. They may be used concurrently.
//
// Clients may report only rewards other than 0. If the zeros were learned after the timeout, the model
// would see nothing but successes until then. So a choice is presumed to have brought 0 once it has been
// overtaken by more rewards than is usual, as TCP detects a lost packet. A late reward corrects that.
type choices struct {
	mu     sync.Mutex
	store  *pending.Store // of contexts; an answer is the choice's sequence number and its arm
	random *rand.Rand

	first uint64         // the sequence number of queue[0]; earlier choices have been learned
	queue []string       // the ids of all later choices
	open  map[string]int // by arm: how many of these have not been learned

	rewarded   uint64  // the highest sequence number of a choice with a reward
	reordering float64 // by how many choices rewards have lately been overtaken at most
}

const (
	maxReordering = 100_000
	// reorderingDecay is the factor by which each reward reduces the reordering.
	reorderingDecay = 0.99
	// atOnce limits the zeros that one call learns, unless the store is full.
	atOnce = 256
)

func newChoices(o adaptiveOptions, env engine.Env) *choices {
	stream := uint32(0)
	if env.Cluster { // whose servers have the same seed
		stream = crc32.ChecksumIEEE([]byte(env.ID))
	}
	return &choices{
		store: pending.NewExpiring(env.ID, env.Now, o.timeout), open: map[string]int{},
		random: rand.New(rand.NewPCG(uint64(o.seed), uint64(stream))),
	}
}

// count appends the number of open choices of each registered arm.
func (c *choices) count(dst []float64, a *arms) []float64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, arm := range a.order {
		dst = append(dst, float64(c.open[a.list[arm].name]))
	}
	return dst
}

// draw draws the place of an arm, and keeps the choice with its encoded context.
func (c *choices) draw(probabilities []float64, a *arms, context []byte) (id string, place int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	place = pick(probabilities, c.random.Float64())
	name := a.list[a.order[place]].name
	c.open[name]++
	id = c.store.Add(context, append(binary.LittleEndian.AppendUint64(nil, c.first+uint64(len(c.queue))), name...))
	c.queue = append(c.queue, id)
	return id, place
}

// settle returns the outcome of a choice with the reward 0, and its sequence number. If it was open,
// it no longer is.
func (c *choices) settle(e pending.Entry) (o outcome, number uint64) {
	o, number = outcome{arm: e.Answer[8:], context: e.Data}, binary.LittleEndian.Uint64(e.Answer)
	if o.presumed = number < c.first; !o.presumed {
		if c.open[string(o.arm)]--; c.open[string(o.arm)] == 0 {
			delete(c.open, string(o.arm))
		}
	}
	return o, number
}

var errNoChoice = errors.New("there is no open choice with this id: it has its reward already, it has counted as 0 " +
	"after reward_timeout or too many later choices, or the server was restarted")

// take ends the choice with an id.
func (c *choices) take(id string) (outcome, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, err := c.store.Take(id)
	if err != nil {
		return outcome{}, errNoChoice
	}
	o, number := c.settle(e)
	c.rewarded = max(c.rewarded, number)
	c.reordering = max(c.reordering*reorderingDecay, float64(min(c.rewarded-number, maxReordering)))
	return o, nil
}

// zeros returns choices that count as 0 from now on, because they have expired or been overtaken.
func (c *choices) zeros() (list []outcome) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.store.Expired(atOnce) {
		if o, _ := c.settle(e); !o.presumed {
			list = append(list, o)
		}
	}
	for ; len(c.queue) > 0; c.first, c.queue = c.first+1, c.queue[1:] {
		if e, ok := c.store.Peek(c.queue[0]); ok {
			if len(list) >= atOnce || c.first+uint64(c.reordering) >= c.rewarded {
				break
			}
			o, _ := c.settle(e)
			list = append(list, o)
		}
	}
	return list
}

// len returns the number of open choices.
func (c *choices) len() (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, open := range c.open {
		n += open
	}
	return n
}

func (c *choices) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.store.Clear()
	clear(c.open)
	c.first, c.queue, c.rewarded, c.reordering = 0, nil, 0, 0
}
