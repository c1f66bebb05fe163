package examples

import (
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dates"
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

	day := func(at float64) string { return time.Unix(int64(at), 0).UTC().Format(time.DateOnly) }
	for line, v := range c.First.Column(number) {
		if at, ok := column.seconds(v); ok && isStray(at) {
			return fmt.Sprintf("%s: %.40q in the column %.40q is far from the other times, which are from %s to %s, and may be mistyped%s",
				c.Where(line), Text(v), column.Name, day(first), day(last), display.Likewise(strays-1))
		}
	}
	return ""
}

// seconds returns the time of a value in a column of times, in seconds since 1970.
func (c *Column) seconds(v *dataset.Value) (float64, bool) {
	if t, ok := dates.Time(v, c.spelling.Dates); ok {
		return cell.Seconds(t), true
	}

	x, isNumber := cell.Point.Parse(Text(v))
	t, isTime := cell.UnixTime(x)
	return cell.Seconds(t), isNumber && isTime
}
