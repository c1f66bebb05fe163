package workload

import (
	"sync"
	"time"
)

// Processor measures the load of a server: the processor time that its process needs for its clients' calls. A call
// that waits for a disk, another server or a lock needs none. It may be used concurrently.
type Processor struct {
	clock             ProcessorClock
	updates, querying callKind

	mu sync.Mutex

	// report is the result of the latest sample, and the other fields are the readings of the clocks at that time.
	report           Report
	sampledAt        time.Time
	running, starved time.Duration
}

// ProcessorClock returns for how long the threads of a process have run, and have waited for a free processor.
type ProcessorClock func() (running, starved time.Duration)

// callKind records either the calls that write or those that do not.
type callKind struct {
	traffic   Traffic
	durations *Meter

	// sampledDurations is the total of durations at the latest sample. Processor.mu guards it.
	sampledDurations time.Duration
}

// minSampleInterval keeps the cost of sampling independent of the number of proxies that ask.
const minSampleInterval = 50 * time.Millisecond

// NewProcessor returns a Processor without calls.
func NewProcessor(clock ProcessorClock) *Processor {
	p := &Processor{clock: clock, sampledAt: time.Now()}
	p.updates.durations = NewMeter()
	p.querying.durations = NewMeter()
	p.running, p.starved = clock()
	return p
}

// Begin records the start of a call whose arguments have size bytes. End must follow, with the same class and size.
func (p *Processor) Begin(class Class, source uint64, size int) {
	kind := p.kindOf(class)
	kind.traffic.Begin(source, size)
	kind.durations.Begin()
}

// End records the end of a call.
func (p *Processor) End(class Class, size int) {
	kind := p.kindOf(class)
	kind.durations.End()
	kind.traffic.End(size)
}

// Report returns the load so far. It divides the processor time since the previous report between updates and other
// calls, in proportion to their sizes.
func (p *Processor) Report() Report {
	p.mu.Lock()
	defer p.mu.Unlock()

	now := time.Now()
	if now.Sub(p.sampledAt) < minSampleInterval {
		return p.report
	}
	running, starved := p.clock()
	needed := neededTime(running-p.running, starved-p.starved)
	p.sampledAt, p.running, p.starved = now, running, starved

	updates := p.updates.traffic.Sample(now)
	queries := p.querying.traffic.Sample(now)
	total := max(updates.Total+queries.Total, 1)
	p.report.Learning += p.updates.charge(needed, updates.Total/total)
	p.report.Querying += p.querying.charge(needed, queries.Total/total)
	p.report.SeveralSources = updates.FromSeveralSources()
	return p.report
}

func (p *Processor) kindOf(class Class) *callKind {
	if class.Writes() {
		return &p.updates
	}
	return &p.querying
}

// neededTime returns the processor time that a process would have used if it had got all that it wanted.
//
// The time for which it was starved counts, because a server in a small container or on a shared machine is at its
// limit with less than a whole processor. It counts only in proportion to the work done, so that busy neighbors cannot
// make an almost idle server look busy.
func neededTime(running, starved time.Duration) time.Duration {
	const maxStarvedRatio = 3
	return running + min(max(starved, 0), maxStarvedRatio*running)
}

// charge returns the share of the processor time needed since the latest sample that is due to the calls of k.
//
// The durations of the calls are only an upper bound, which keeps work in the background, such as a MIX, from being
// charged to a few small calls. The bound is generous, because tiny calls cause most of their work outside their
// handlers, in the network.
func (k *callKind) charge(needed time.Duration, share float64) time.Duration {
	const maxWorkPerDuration = 10

	total := k.durations.Total()
	durations := max(total-k.sampledDurations, 0)
	k.sampledDurations = total
	return min(time.Duration(share*float64(needed)), maxWorkPerDuration*durations)
}
