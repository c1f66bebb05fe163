package journal

import (
	"errors"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
)

// point is a point in a journal: before a record, or before everything from a time on.
type point struct {
	number uint64 // the record's number; 0 if the point is a time
	time   time.Time
}

func (p point) zero() bool { return p == point{} }

const timeFormat = "2006-01-02 15:04:05.000"

// parsePoint reads a point, which may be empty.
func parsePoint(text string, now time.Time) (point, error) {
	if text == "" {
		return point{}, nil
	}
	if n, err := strconv.ParseUint(text, 10, 64); err == nil && n > 0 {
		return point{number: n}, nil
	}
	if t, ok := option.ParseTime(text, now); ok {
		return point{time: t}, nil
	}
	return point{}, errors.New(`a point is the number of a record or a time, such as "` + now.Format(time.DateTime) + `" or ` + now.Format("15:04"))
}

// reached reports whether a record is at the point or after it.
func (p point) reached(r *record) bool {
	if p.number > 0 {
		return r.number >= p.number
	}
	return !p.zero() && !r.time.Before(p.time)
}

// after reports whether a checkpoint contains only records from before the point.
func (p point) after(c *checkpoint.Info) bool {
	if p.number > 0 {
		return c.Next <= p.number
	}
	return p.zero() || c.Next == 1 || !written(c).After(p.time)
}

// written returns the time when a checkpoint was written, rounded up to a second.
func written(c *checkpoint.Info) time.Time { return time.Unix(c.Time+1, 0) }
