package join

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The simulated traffic has an event every second. A third of them get an outcome within the reaction time.
const (
	origin   = 1_780_000_000 * second
	duration = 40 * minute
	within   = 5 * minute
	reaction = 30 * second
)

// outage is when a producer that fails is down.
var outage = period{origin + 12*minute, origin + 26*minute}

// producer says how records get into their topic. Durations are in milliseconds.
type producer struct {
	Skew, Lag    int64
	Batch        int64 // The time between two sendings.
	StampsOnSend bool  // Whether a record gets the time of its sending.
	Down, Loses  bool  // Whether the records of the outage are sent after it, or never.
}

func (p producer) send(to *log, id, label string, at int64) {
	m := message{id: id, label: label, stamp: at + p.Skew, arrival: (at/p.Batch+1)*p.Batch + p.Lag}
	if outage.contains(period{m.arrival, m.arrival}) {
		if p.Loses {
			return
		}
		if p.Down {
			m.arrival = outage.to
		}
	}
	if p.StampsOnSend {
		m.stamp = m.arrival
	}
	to.messages = append(to.messages, m)
}

type scenario struct {
	Seed                               uint64
	Events, Outcomes                   []producer
	EventPartitions, OutcomePartitions int
	Live                               bool // Whether the consumer runs from the start, or reads a backlog.
	WrongTimes                         bool // Whether single events are hours ahead, or come hours late.
	Retention                          bool
	Capacity, RestartEvery             int
}

// drawScenario returns a scenario within the limits of docs/kafka.md.
func drawScenario(t *rapid.T) scenario {
	producers := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) producer {
		return producer{
			Skew:  rapid.Int64Range(-10, 10).Draw(t, "skew") * second,
			Lag:   rapid.Int64Range(0, 60).Draw(t, "lag") * second,
			Batch: rapid.SampledFrom([]int64{1, 10 * second, 2 * minute}).Draw(t, "batch"),
		}
	}), 1, 3)
	return scenario{
		Seed:              rapid.Uint64().Draw(t, "seed"),
		Events:            producers.Draw(t, "producers of events"),
		Outcomes:          producers.Draw(t, "producers of outcomes"),
		EventPartitions:   rapid.IntRange(1, 3).Draw(t, "partitions of events"),
		OutcomePartitions: rapid.IntRange(1, 3).Draw(t, "partitions of outcomes"),
		Live:              rapid.Bool().Draw(t, "live"),
		WrongTimes:        rapid.Bool().Draw(t, "wrong times"),
		Capacity:          rapid.SampledFrom([]int{Capacity, 300}).Draw(t, "capacity"),
		RestartEvery:      rapid.SampledFrom([]int{0, 170, 900}).Draw(t, "events between restarts"),
	}
}

// produce returns a simulation with the topics, and the labels that a plain join of what has really happened gives.
func (c scenario) produce() (s *simulation, truth map[string]string) {
	random := rand.New(rand.NewPCG(c.Seed, 0))
	s = &simulation{learned: map[string][]string{}, leftOut: map[string]error{}}
	s.stream = NewStream(Options{Otherwise: "no", Within: time.Duration(within) * time.Millisecond}, c.Capacity)
	for range c.EventPartitions {
		s.events = append(s.events, &log{})
	}
	for range c.OutcomePartitions {
		s.outcomes = append(s.outcomes, &log{})
	}

	truth = map[string]string{}
	for at := origin; at < origin+duration; at += second {
		id := strconv.Itoa(len(truth))
		p := pick(random, c.Events)
		if c.WrongTimes && at < origin+duration-within {
			switch random.IntN(200) {
			case 0:
				p.Skew += 3 * hour
			case 1:
				p.Lag += 20 * minute
			}
		}
		p.send(pick(random, s.events), id, "", at)

		truth[id] = "no"
		if random.IntN(3) == 0 {
			truth[id] = pick(random, []string{"cart", "buy"})
			for range 1 + random.IntN(10)/9 {
				pick(random, c.Outcomes).send(pick(random, s.outcomes), id, truth[id], at+random.Int64N(reaction))
			}
		}
	}

	for _, l := range slices.Concat(s.events, s.outcomes) {
		slices.SortStableFunc(l.messages, func(a, b message) int { return cmp.Compare(a.arrival, b.arrival) })
	}
	if c.Retention {
		for _, l := range s.outcomes {
			l.start = random.IntN(len(l.messages) / 3)
		}
	}
	return s, truth
}

func pick[T any](random *rand.Rand, all []T) T { return all[random.IntN(len(all))] }

// run consumes all events, checks that each is learned once or left out, and returns how many labels are wrong.
func (c scenario) run(t *rapid.T) (s *simulation, wrong int) {
	s, truth := c.produce()
	s.now = origin
	if !c.Live {
		s.now += 24 * hour
	}

	restarted := 0
	for end := s.now + 2*duration; s.now < end; {
		if !s.consume(100) {
			s.now += 4 * second
		}
		if done := len(s.learned) + len(s.leftOut); c.RestartEvery > 0 && done >= restarted+c.RestartEvery {
			s.restart()
			restarted = done
		}
	}
	s.restart()

	for id, want := range truth {
		labels := s.learned[id]
		switch reason := s.leftOut[id]; {
		case reason != nil && len(labels) == 0:
		case reason != nil || len(labels) != 1:
			t.Fatalf("the event %s is learned as %q, and left out for %v; the last decision was %v", id, labels, reason, s.last)
		case labels[0] != want:
			t.Logf("the event %s is learned as %s instead of %s", id, labels[0], want)
			wrong++
		}
	}
	return s, wrong
}

func TestWithinTheLimitsNoLabelIsWrong(t *testing.T) {
	need.Sequential(t)
	rapid.Check(t, func(t *rapid.T) {
		c := drawScenario(t)
		unknown := int64(0) // For how long events may be left out.
		switch rapid.SampledFrom([]string{"none", "retention", "caught up", "late events", "silence", "loss"}).Draw(t, "fault") {
		case "retention":
			c.Live = false
			c.Retention = true
			unknown = duration/3 + 2*within
		case "caught up":
			c.Live = false
			c.Capacity = Capacity
			c.Outcomes[0].Down = true
		case "late events":
			c.Capacity = Capacity
			c.Events[0].Down = true
			if c.RestartEvery > 0 {
				// A consumer that starts just before the backlog takes the punctual events there for ones that are ahead.
				unknown = int64(c.EventPartitions) * Lookahead / 2 * second
			}
		case "silence":
			// The silence shows only if its events arrive before the windows close.
			c.Events = []producer{{Batch: 1}}
			c.Outcomes = []producer{{Batch: 1, Down: true}}
		case "loss":
			c.Events = []producer{{Batch: 1}}
			c.Outcomes = []producer{{Batch: 1, Loses: true}}
			// After a restart, only the brokers know the earlier events, and their search stops at a time in the future.
			c.WrongTimes = c.WrongTimes && c.RestartEvery == 0
			unknown = outage.to - outage.from + 2*within
		}
		if c.WrongTimes {
			unknown += duration / 50
		}
		if c.Capacity < Capacity {
			unknown += duration / 20
		}

		s, wrong := c.run(t)
		if wrong > 0 || int64(len(s.leftOut)) > unknown/second {
			t.Fatalf("%d labels are wrong, and %d events are left out; outcomes: %v", wrong, len(s.leftOut), s.counts)
		}
	})
}

func TestBeyondTheLimitsACounterShowsIt(t *testing.T) {
	need.Sequential(t)
	rapid.Check(t, func(t *rapid.T) {
		c := drawScenario(t)
		c.WrongTimes = false
		switch rapid.SampledFrom([]string{"times of sending", "slow clock", "fast clock", "lag", "outage"}).Draw(t, "fault") {
		case "times of sending":
			c.Events[0] = producer{Batch: 3 * minute, StampsOnSend: true}
		case "slow clock":
			c.Outcomes[0].Skew = -90 * second
		case "fast clock":
			c.Outcomes = append(c.Outcomes, producer{Batch: 1, Skew: within})
		case "lag":
			c.Outcomes = append(c.Outcomes, producer{Batch: 1, Lag: 2 * within})
		case "outage":
			c.Outcomes = append(c.Outcomes, producer{Batch: 1, Down: true})
		}

		s, wrong := c.run(t)
		shown := s.counts[Early] + s.counts[Late] + s.counts[Missed]
		if c.RestartEvery > 0 || c.Capacity < Capacity {
			// The consumer may no longer have the event, or the outcome, when the other one comes.
			shown += s.counts[Unmatched]
		}
		for _, l := range s.outcomes {
			// A consumer whose memory is full counts these when further events come.
			shown += len(l.unread(s.now))
		}
		if shown < wrong {
			t.Fatalf("%d labels are wrong; outcomes: %v", wrong, s.counts)
		}
	})
}
