package history

// clock measures how much time has passed in the examples. It never goes back, and stands still while no examples arrive.
//
// All times in a history are those of this clock when an example arrived, not the example's own. So a feature does not depend on
// how late labels are, and is the same for a query as for an example.
type clock struct {
	now float64 // the current time, in seconds

	recent  [2]float64 // the times of the last two examples
	timed   float64    // the number of examples that had a time
	untimed float64    // the number of examples without a time since the last one with a time

	// latest has the latest time of this generation of examples, and of the last one. Older ones are forgotten, so that a time
	// in the future stops the clock only for a while.
	latest [2]float64
}

const (
	generation  = 1024     // the examples in a generation
	longestStep = 31 * day // a wrong time must not make all histories fade
	untimedStep = 30       // the seconds for which an example counts if the data have no times
)

// advance follows the time of an example.
func (c *clock) advance(time float64) {
	if c.timed == 0 {
		c.recent, c.latest = [2]float64{time, time}, [2]float64{time, time}
	}
	c.timed++
	c.untimed = 0

	// The median of three ignores a single mistyped time.
	low, high := min(c.recent[0], c.recent[1]), max(c.recent[0], c.recent[1])
	median := min(max(time, low), high)
	c.recent = [2]float64{time, c.recent[0]}

	step := median - max(c.latest[0], c.latest[1])
	c.now += min(max(step, 0), longestStep)
	if int64(c.timed)%generation == 0 {
		c.latest = [2]float64{median, c.latest[0]}
	}
	c.latest[0] = max(c.latest[0], median)
}

// tick follows an example without a time. It only counts if the data have no times, or no longer have any.
func (c *clock) tick() {
	c.untimed++
	if c.timed == 0 || c.untimed > generation {
		c.now += untimedStep
	}
}

func (c *clock) numbers() []*float64 {
	return []*float64{&c.now, &c.recent[0], &c.recent[1], &c.timed, &c.untimed, &c.latest[0], &c.latest[1]}
}
