package examples

import (
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/dates"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// strayTimes returns warnings about the times that are far from all others in their column, among the rows in memory.
func (c *Converter) strayTimes() (all []string) {
	for i := range c.Columns {
		if c.Columns[i].Use != AsTime || i == c.Label || len(all) == display.MaxWarnings {
			continue
		}
		if warning := c.strayTime(i); warning != "" {
			all = append(all, warning)
		}
	}
	return all
}

// strayTime returns the warning about a column of times, or "".
func (c *Converter) strayTime(number int) string {
	if c.timesAreClose(number) {
		return ""
	}

	column := &c.Columns[number]
	times := make([]float64, 0, len(c.First))
	for _, v := range c.First.Column(number) {
		if at, ok := column.seconds(v); ok {
			times = append(times, at)
		}
	}
	if len(times) == 0 {
		return ""
	}

	first, last := dates.UsualRange(times)
	isStray := func(at float64) bool { return at < first || at > last }
	strays := 0
	for _, at := range times {
		if isStray(at) {
			strays++
		}
	}
	if strays == 0 {
		return ""
	}

	for line, v := range c.First.Column(number) {
		if at, ok := column.seconds(v); ok && isStray(at) {
			return fmt.Sprintf("%s: %.40q in the column %.40q is far from the other times, which are from %s to %s, and may be mistyped%s",
				c.Where(line), Text(v), column.Name, isoDay(first), isoDay(last), display.Likewise(strays-1))
		}
	}
	return ""
}

// timesAreClose reports whether all times in a column of a large table are too close to those of a sample to be strays. It
// looks at every row, but sorts only the sample, and parses few times that are in ISO 8601.
func (c *Converter) timesAreClose(number int) bool {
	low, high, ok := c.closeRange(number)
	if !ok {
		return false
	}

	// Dates in ISO 8601 sort like their texts. The margin allows for the time of day and the zone.
	const margin = 2 * 24 * 60 * 60
	firstDay, lastDay := isoDay(low+margin), isoDay(high-margin)
	for _, v := range c.First.Column(number) {
		day := v.Text[:min(len(v.Text), len(time.DateOnly))]
		isISO := len(day) == len(time.DateOnly) && day[4] == '-' && day[7] == '-'
		if isISO && firstDay <= day && day <= lastDay {
			continue
		}
		if at, ok := c.Columns[number].seconds(v); ok && (at < low || at > high) {
			return false
		}
	}
	return true
}

// closeRange returns a range of times in which there are no strays, unless the sample of the column is too small for that.
//
// The middle part of a sample lies within dates.UsualRange, which also includes all times within that part's width of it.
func (c *Converter) closeRange(number int) (low, high float64, ok bool) {
	const sampled, fewest, tailShare = 2000, 1000, 10 // each tail is a tenth
	var times []float64
	for _, row := range c.First.Sample(sampled) {
		for i := range row.Values {
			v := &row.Values[i]
			if int(v.Column) != number {
				continue
			}
			if at, ok := c.Columns[number].seconds(v); ok {
				times = append(times, at)
			}
		}
	}
	if len(times) < fewest {
		return 0, 0, false
	}

	slices.Sort(times)
	tail := len(times) / tailShare
	first, last := times[tail], times[len(times)-1-tail]
	width := last - first
	return first - width, last + width, true
}

// isoDay returns the date in UTC of a time in seconds since 1970.
func isoDay(at float64) string { return time.Unix(int64(at), 0).UTC().Format(time.DateOnly) }

// seconds returns the time of a value in a column of times, in seconds since 1970.
func (c *Column) seconds(v *dataset.Value) (float64, bool) {
	if t, ok := dates.Time(v, c.spelling.Dates); ok {
		return cell.Seconds(t), true
	}

	x, isNumber := cell.Point.Parse(Text(v))
	t, isTime := cell.UnixTime(x)
	return cell.Seconds(t), isNumber && isTime
}
