package timeline

import (
	"cmp"
	"math"
	"slices"
)

// order is the evidence that the order of events means something. Without any, the blends would only add noise to the
// neighbors' taste. Bursts and drift have the expected value 0 for shuffled events.
type order struct {
	bursts, longBursts float64 // moving averages of burstOf

	// The decayed sum and number of the results of driftOf.
	drift, driftTests float64

	returns float64 // the moving share of events whose user came back after an absence
}

const (
	// The approximate window lengths of the moving averages. The short window reacts quickly, and the long one detects weak
	// effects.
	orderMemory = 512
	longMemory  = 4096

	// significance is the number of standard deviations that shuffled events hardly ever reach.
	significance = 3.5

	// presumedTests is the number of tests for drift before which users are presumed to change their interests.
	presumedTests = 64

	// leastReturns is the share of events below which users count as never returning.
	leastReturns = 0.001
)

func (o *order) add(share float64, other order) {
	o.bursts += share * other.bursts
	o.longBursts += share * other.longBursts
	o.drift += share * other.drift
	o.driftTests += share * other.driftTests
	o.returns += share * other.returns
}

func (o *order) itemsChange() bool {
	const variance = 1.0 / 12 // the variance of a p-value
	limit := func(memory float64) float64 { return significance * math.Sqrt(variance/(2*memory)) }
	return o.bursts > limit(orderMemory) || o.longBursts > limit(longMemory)
}

// usersChange reports whether users change their interests. A negative drift counts, too, as when users begin with the best-known
// items.
func (o *order) usersChange() bool {
	variance := min(o.driftTests, orderMemory/2)
	return math.Abs(o.drift) > significance*math.Sqrt(variance)
}

// followsTime reports whether a user with the entries own is better served by a blend than by taste alone.
func (t *Timeline) followsTime(own []entry) bool {
	switch {
	case t.repeats && len(own) > 0:
		return true // only a blend weighs habits against other items
	case t.sorting.isTable(t.now):
		return false
	case t.isAway(own) && t.order.returns < leastReturns:
		return false // as in a table that is grouped by user, where the last users say nothing about the first
	}

	usersChange := t.order.driftTests < presumedTests || t.order.usersChange()
	return t.order.itemsChange() || hasPast(own) && usersChange
}

// hasPast reports whether the entries come from more than one event.
func hasPast(own []entry) bool { return len(own) > 0 && own[len(own)-1].step != own[0].step }

// isAway reports whether the user with the entries own has had no event for a while.
func (t *Timeline) isAway(own []entry) bool {
	const absence = 100 // the number of events after which a user counts as away
	return len(own) > 0 && t.age(own[len(own)-1].time) > absence
}

// observeOrder adds an event to the evidence, before it is stored.
func (t *Timeline) observeOrder(e Event) {
	own := t.find(e.User).entries
	t.observeBursts(e)
	t.observeDrift(e, own)

	t.order.returns -= t.order.returns / longMemory
	if t.isAway(own) {
		t.order.returns += 1.0 / longMemory
	}
}

// observeBursts adds an event to the evidence that items come into and go out of fashion.
func (t *Timeline) observeBursts(e Event) {
	sum, n := 0.0, 0.0
	for _, r := range e.Ratings {
		if number, ok := t.items.numbers[r.Item]; ok && r.Value != 0 {
			sum += t.burstOf(&t.items.list[number])
			n++
		}
	}
	if n > 0 {
		// The mean of a basket varies less than one value, but its items are far from independent.
		const mostIndependent = 3
		burst := sum / n * math.Sqrt(min(n, mostIndependent))
		t.order.bursts += (burst - t.order.bursts) / orderMemory
		t.order.longBursts += (burst - t.order.longBursts) / longMemory
	}
}

// burstOf returns how unusually soon an item is taken again, from -0.5 to 0.5. That is the centered mid-p-value of its
// pause, if its takes were spread at random over all events.
func (t *Timeline) burstOf(it *item) float64 {
	events, takes := max(float64(t.events), t.age(t.horizon.time)), float64(it.takes)
	if takes == 0 || takes >= events {
		return 0
	}

	before := events - t.eventsSince(it.takers[len(it.takers)-1].time, events)
	if before < takes {
		return -0.5
	}

	// The probabilities that the item is absent during its pause, and during a pause that is one event longer.
	absent := chanceWithin(before, events, takes)
	longer := 0.0
	if before-1 >= takes {
		longer = absent * (before - takes) / before
	}
	return (absent + longer - 1) / 2
}

// eventsSince estimates how many of all events came after a time. Before the last MIX, each tick of
// the clock has the events of several servers.
func (t *Timeline) eventsSince(time uint64, all float64) float64 {
	if time >= t.mixed || t.horizon.time >= t.mixed {
		return t.age(time)
	}
	own := t.age(t.mixed)
	perTick := (all - own) / float64(t.mixed-t.horizon.time)
	return own + perTick*float64(t.mixed-time)
}

// chanceWithin returns the probability that k events drawn from n all lie within a given part.
func chanceWithin(part, n, k float64) float64 {
	const few = 64 // multiplying up to this many factors is cheaper than the logarithms
	if k > few {
		return math.Exp(logArrangements(part, k) - logArrangements(n, k))
	}

	chance := 1.0
	for i := 0.0; i < k; i++ {
		chance *= (part - i) / (n - i)
	}
	return chance
}

// logArrangements returns the logarithm of n!/(n-k)!.
func logArrangements(n, k float64) float64 {
	all, _ := math.Lgamma(n + 1)
	rest, _ := math.Lgamma(n - k + 1)
	return all - rest
}

// observeDrift adds an event of the user with the entries own to the evidence that users change their interests.
func (t *Timeline) observeDrift(e Event, own []entry) {
	const interval = 16 // events between observations, once there are enough observations
	due := t.order.driftTests < orderMemory/2 || scramble(t.now)%interval == 0
	if !due || !hasPast(own) || len(e.Ratings) == 0 {
		return
	}

	next := e.Ratings[t.now%uint64(len(e.Ratings))]
	number, known := t.items.numbers[next.Item]
	if !known || next.Value <= 0 || t.has(e.User, next.Item) {
		return
	}

	// The items of one event are sorted by hash, so those at the ends of a history would often be the same ones.
	lot := scramble(^t.now)
	first, last := pick(own, own[0].time, lot), pick(own, own[len(own)-1].time, lot)
	if sign := t.driftOf(&t.items.list[number], first, last); sign != 0 {
		t.order.drift += float64(sign) - t.order.drift/orderMemory
		t.order.driftTests += 1 - t.order.driftTests/orderMemory
	}
}

// pick returns one of the items with the given time. The number lot selects which one.
func pick(entries []entry, time, lot uint64) uint32 {
	compare := func(e entry, time uint64) int { return cmp.Compare(e.time, time) }
	from, _ := slices.BinarySearchFunc(entries, time, compare)
	to, _ := slices.BinarySearchFunc(entries, time+1, compare)
	return entries[from+int(lot%uint64(to-from))].item
}

// driftOf returns 1 if the takers of an item had a user's last item nearer to it than the user's first, -1 in the
// opposite case, and 0 for a tie.
func (t *Timeline) driftOf(next *item, first, last uint32) int {
	const witnesses = 64
	var toFirst, toLast float64
	for _, x := range latest(next.takers, witnesses) {
		entries := latest(t.users.list[x.user].entries, maxRow)
		for i := range entries {
			e := &entries[i]
			if e.item != first && e.item != last {
				continue
			}

			step := entries[t.locate(entries, moment{x.time, next.hash})].step
			nearness := 1 / (1 + math.Abs(float64(e.step-step)))
			if e.item == first {
				toFirst += nearness
			} else {
				toLast += nearness
			}
		}
	}
	return cmp.Compare(toLast, toFirst)
}
