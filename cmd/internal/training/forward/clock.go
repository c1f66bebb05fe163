package forward

import (
	"math"
	"regexp"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Unit says what the values of a clock are.
type Unit int

const (
	NoUnit  Unit = iota // the values say nothing about the time
	Dates               // dates and times, also as numbers since 1970; they count in seconds
	Years               // the numbers of years
	Periods             // the numbers of days, weeks or other steps
)

var (
	yearName   = regexp.MustCompile(`(?i)(^|[^a-z])(year|yr|season|jahr)($|[^a-z])|(?-i:[a-z]Year$)|年度?$`)
	periodName = regexp.MustCompile(`(?i)(^|[^a-z])(quarter|month|week|day|date|period|time|timestamp|step|t)([^a-z]*(no|num|number|index))?$`)
)

// UnitOfNumbers returns what the name of a column of numbers says about them.
func UnitOfNumbers(name string) Unit {
	switch {
	case yearName.MatchString(name):
		return Years
	case periodName.MatchString(name):
		return Periods
	}
	return NoUnit
}

// Clock is a column whose values are times.
type Clock struct {
	Key      string
	Unit     Unit
	Spelling cell.Spelling
}

// OfText returns the time that a text stands for, or NaN.
func (c *Clock) OfText(text string) float64 {
	if t, ok := c.date(text); ok {
		return cell.Seconds(t)
	}
	if x, ok := c.Spelling.Number([]byte(text)); ok {
		return c.OfNumber(x)
	}
	return math.NaN()
}

// OfNumber returns the time that a number stands for, or NaN.
func (c *Clock) OfNumber(x float64) float64 {
	if c.Unit != Dates {
		return x
	}
	if text, ok := c.Spelling.Dates.NumberToISO(x); ok {
		return c.OfText(text)
	}
	if t, ok := cell.UnixTime(x); ok {
		return cell.Seconds(t)
	}
	return math.NaN()
}

// date reads a text in ISO 8601 or in the clock's notation.
func (c *Clock) date(text string) (time.Time, bool) {
	if c.Unit != Dates {
		return time.Time{}, false
	}
	if t, ok := c.Spelling.Time([]byte(text)); ok {
		return t, true
	}
	iso, _ := c.Spelling.Dates.ToISO(text)
	return c.Spelling.Time([]byte(iso))
}

// Postpone returns an encoded datum as it would be some time later. Dates move by whole days unless that time is shorter, so
// that they keep their hours.
func (c *Clock) Postpone(encoded []byte, by float64) []byte {
	const day = 24 * 3600
	if !(by > 0) { // the rows before it may have no time
		return encoded
	}
	if c.Unit == Dates && by > day {
		by = math.Round(by/day) * day
	}

	var d datum.Datum
	if d.Decode(new(mpack.NewReader(encoded))) != nil {
		return encoded
	}
	for i, p := range d.Strings {
		if string(p.Key) != c.Key {
			continue
		}
		if t, ok := c.date(string(p.Value)); ok {
			later := time.UnixMicro(t.UnixMicro() + int64(1e6*by)).In(t.Location())
			d.Strings[i].Value = later.AppendFormat(nil, time.RFC3339Nano)
		}
	}
	for i, n := range d.Nums {
		if string(n.Key) == c.Key {
			d.Nums[i].Value = c.postponed(n.Value, by)
		}
	}
	return d.Append(nil)
}

// postponed returns the number for a later time. A number in a notation, such as 20240531, stays as it is.
func (c *Clock) postponed(x, by float64) float64 {
	switch {
	case c.Unit != Dates:
		return x + by
	case cell.LikeUnixTime(x):
		perSecond := x / c.OfNumber(x)
		return x + float64(by*perSecond)
	}
	return x
}
