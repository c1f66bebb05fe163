package workload

import (
	"sync/atomic"
	"time"
)

// Meter adds up the durations of calls. It includes those in progress, because the whole time of a long call would
// otherwise seem to be spent at its end. It may be used concurrently.
type Meter struct {
	created time.Time

	// The lowest bits of state count the running calls. The others have the sum of all ends less the sum of all
	// beginnings, in microseconds since created. One word lets a call change both without a lock.
	state atomic.Uint64
}

const runningBits = 20

// NewMeter returns a meter without calls.
func NewMeter() *Meter { return &Meter{created: time.Now()} }

// Begin records the beginning of a call. End must follow.
func (m *Meter) Begin() { m.state.Add(1 - m.now()) }

// End records the end of a call.
func (m *Meter) End() { m.state.Add(m.now() - 1) }

// Total returns the sum of the durations, as if all running calls ended now.
func (m *Meter) Total() time.Duration {
	state := m.state.Load()
	running := state & (1<<runningBits - 1)
	return time.Duration((state+running*m.now())>>runningBits) * time.Microsecond
}

// now returns the present time in the bits that state uses for times.
func (m *Meter) now() uint64 { return uint64(time.Since(m.created).Microseconds()) << runningBits }
