package mix

import (
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// checkInterval is the interval at which a mixer checks whether a MIX is due, while one may become due.
const checkInterval = 500 * time.Millisecond

// mixScheduler counts a server's updates, and decides when a MIX is due.
type mixScheduler struct {
	mu sync.Mutex

	// updates counts all updates. sentUpdates is how many of them were in the last diff, and sharedUpdates how many a
	// MIX has shared.
	updates                    uint64
	sharedUpdates, sentUpdates uint64
	examples                   exampleCounts

	// lastMixEnd is when the last MIX ended.
	lastMixEnd time.Time
	trigger    mixThresholds

	// sharesPromptly is Settings.Prompt. If it is set, the field pace decides when a MIX is due, and otherwise the
	// field trigger.
	sharesPromptly bool
	pace           roundPacer

	// diffStart is when this server began to make its diff for the present round.
	diffStart time.Time

	// wakeups receives a value when the mixer may have something to do.
	wakeups chan struct{}

	// roundRequested is set if a round is wanted even without updates.
	roundRequested bool

	// roundTimer is the timer of requestRoundAfter. It may be nil.
	roundTimer *time.Timer
}

// exampleCounts counts the examples that the server has learned: all of them, those that a MIX has shared, and those
// learned before the last diff was sent.
type exampleCounts struct {
	all, shared, sent uint64

	// atModelStart is how many examples the server had learned when its model was last cleared or replaced.
	atModelStart uint64
}

// hasLargeUnsharedFraction reports whether the unshared examples are a large share of all that the server has added to
// the model. This is the case shortly after learning begins, when the servers' models differ most, and an early MIX helps
// most.
//
// Such early rounds are cheap: their number grows only with the logarithm of the rate of examples.
func (e exampleCounts) hasLargeUnsharedFraction() bool {
	const few, share = 64, 4
	unshared := e.all - e.shared
	return unshared >= few && unshared >= (e.shared-e.atModelStart)/share
}

func newMixScheduler(t mixThresholds) *mixScheduler {
	return &mixScheduler{trigger: t, lastMixEnd: time.Now(), wakeups: make(chan struct{}, 1)}
}

// noteUpdate counts one update that has the given number of examples, and wakes the mixer if the next MIX may now be
// due earlier.
func (c *mixScheduler) noteUpdate(examples uint64) {
	c.mu.Lock()
	c.updates++
	wasYoung := c.examples.hasLargeUnsharedFraction()
	c.examples.all += examples
	unshared := c.updates - c.sharedUpdates
	sooner := c.trigger.hasEnoughUpdates(unshared)
	if c.sharesPromptly {
		sooner = !wasYoung && c.examples.hasLargeUnsharedFraction()
	}
	c.mu.Unlock()

	// The first update must wake the mixer, because it sets no timer while there are no updates.
	if unshared == 1 || sooner {
		c.wake()
	}
}

// noteDiffSent records that all updates so far are in a diff, for a round that began at the time began.
func (c *mixScheduler) noteDiffSent(began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sentUpdates, c.diffStart = c.updates, began
	c.examples.sent = c.examples.all
}

// noteMixEnded records that a MIX has ended. includesOwnDiff is set if its result has this server's diff. It returns the
// number of this server's examples in the MIX, and how long the MIX took.
func (c *mixScheduler) noteMixEnded(includesOwnDiff bool) (examples uint64, took time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if includesOwnDiff {
		c.sharedUpdates = c.sentUpdates
		examples = c.examples.sent - c.examples.shared
		c.examples.shared = c.examples.sent
	}
	c.lastMixEnd = time.Now()
	c.roundRequested = false
	if !includesOwnDiff {
		c.diffStart = c.lastMixEnd
	}
	c.pace = roundPacer{began: c.diffStart, took: c.lastMixEnd.Sub(c.diffStart)}
	return examples, c.pace.took
}

// noteLedRound records that this server has led a round since the time began, successfully or not.
func (c *mixScheduler) noteLedRound(began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pace = roundPacer{began: began, took: time.Since(began), wasMaster: true}
}

// lastRoundStart returns when the latest round began in which this server took part, or the zero time.
func (c *mixScheduler) lastRoundStart() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.pace.began
}

func (c *mixScheduler) markUpdatesShared() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sharedUpdates, c.sentUpdates, c.lastMixEnd = c.updates, c.updates, time.Now()
	all := c.examples.all
	c.examples = exampleCounts{all, all, all, all}
}

func (c *mixScheduler) unsharedExamples() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.examples.all - c.examples.shared
}

func (c *mixScheduler) unsharedUpdates() (updates uint64, last time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.updates - c.sharedUpdates, c.lastMixEnd
}

// requestRound asks for a MIX although there may be no update. The MIX is scheduled as if one update had arrived.
func (c *mixScheduler) requestRound() {
	c.mu.Lock()
	c.roundRequested = true
	c.mu.Unlock()
	c.wake()
}

// requestRoundAfter schedules requestRound after delay, and cancels the previous such timer. A delay of 0 only cancels.
func (c *mixScheduler) requestRoundAfter(delay time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.roundTimer != nil {
		c.roundTimer.Stop()
	}
	if delay > 0 {
		c.roundTimer = time.AfterFunc(delay, c.requestRound)
	}
}

func (c *mixScheduler) hasPendingWork() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.updates != c.sharedUpdates || c.roundRequested
}

func (c *mixScheduler) isDue() bool {
	if c.sharesPromptly {
		return c.timeUntilCheck() <= 0
	}
	updates, last := c.unsharedUpdates()
	if c.hasPendingWork() {
		updates = max(updates, 1)
	}
	return c.trigger.isDue(updates, time.Since(last))
}

// timeUntilCheck returns how long to wait before the next check whether a MIX is due, at most checkInterval. It is 0 or
// less only if sharesPromptly is set and a MIX is due now.
func (c *mixScheduler) timeUntilCheck() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	idle := c.updates == c.sharedUpdates && !c.roundRequested
	if !c.sharesPromptly || idle {
		return checkInterval
	}
	return min(checkInterval, c.pace.timeUntilRound(time.Now(), c.examples.hasLargeUnsharedFraction()))
}

// mixThresholds contains the conditions for a MIX: a number of updates and a time.
// Zero disables a condition.
type mixThresholds struct {
	minUpdates uint64
	interval   time.Duration

	// evenIfIdle makes a MIX due after interval even without updates.
	evenIfIdle bool
}

func (t mixThresholds) hasEnoughUpdates(updates uint64) bool {
	return t.minUpdates > 0 && updates >= t.minUpdates
}

func (t mixThresholds) isDue(updates uint64, since time.Duration) bool {
	return t.hasEnoughUpdates(updates) || (updates > 0 || t.evenIfIdle) && t.interval > 0 && since > t.interval
}

// These constants pace the rounds of a server that shares its updates promptly.
const (
	// minRoundGap is the minimum time between the starts of two rounds, unless a large share of the server's examples is
	// unshared (see exampleCounts.hasLargeUnsharedFraction).
	minRoundGap = time.Second

	// roundTimeDivisor limits the time spent on rounds to 1/roundTimeDivisor of all time, as far as maxShareDelay
	// allows.
	roundTimeDivisor = 5

	// lastMasterHeadStart is how much earlier than the others the server that led the last
	// round may start the next one, so that not all of them ask for the lock.
	lastMasterHeadStart = 100 * time.Millisecond
)

// roundPacer determines when a server with Settings.Prompt may start its next round. The zero value is for a server that
// has not seen a round yet.
type roundPacer struct {
	// began is when the last round began. took is the time from then until this server received the result.
	began time.Time
	took  time.Duration

	// wasMaster is set if this server was the master of the last round.
	wasMaster bool
}

// timeUntilRound returns how long after now a server with updates may start a round. It is 0 or less if it may start at
// once. young is set if a large share of the server's examples is unshared, which allows shorter gaps.
func (p roundPacer) timeUntilRound(now time.Time, young bool) time.Duration {
	if p.began.IsZero() {
		return 0
	}
	// In the worst case, an update just misses a round, and waits for the gap and for the next round, which may be
	// slower. Choose the gap so that this wait is at most maxShareDelay, but spend no more than two thirds of the time
	// on rounds.
	latest := maxShareDelay - time.Second - p.took*5/4
	gap := min(roundTimeDivisor*p.took, max(latest, p.took*3/2))
	if !young {
		gap = max(gap, minRoundGap)
	}
	if !p.wasMaster {
		gap += lastMasterHeadStart
	}
	return gap - now.Sub(p.began)
}

// wake interrupts the wait of the mixer's loop, so that it checks at once whether it has work, such as a MIX.
func (c *mixScheduler) wake() { wait.Wake(c.wakeups) }
