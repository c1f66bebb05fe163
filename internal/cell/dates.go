package cell

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// DateNotation is the format of a time column's values that are not in ISO 8601. It only resolves ambiguous values, so
// it does not specify separators, month names or the time of day.
type DateNotation uint8

// The notations of dates.
const (
	ISOOnly    DateNotation = iota
	DayFirst                // 31.12.2024
	MonthFirst              // 12/31/2024
	YearFirst               // 2024/12/31, and the number 20241231
	Excel                   // 45657.5, in days since the end of 1899
	Period                  // 2024-12, Dec-24, 2024Q4, 2024-W52 and 2024, each as its first day
)

var dateNotationNames = [...]string{"", "dmy", "mdy", "ymd", "excel", "period"}

// String returns the name of a notation in configurations and options.
func (n DateNotation) String() string { return dateNotationNames[n] }

// DateNotationNamed returns the notation with a name. ISOOnly has none.
func DateNotationNamed(name string) (DateNotation, bool) {
	i := slices.Index(dateNotationNames[:], name)
	return DateNotation(max(i, 0)), i > 0
}

// ToISO returns a text in the notation or in ISO 8601 as ParseTime reads it.
func (n DateNotation) ToISO(text string) (string, bool) {
	if _, iso := ParseTime([]byte(text)); iso || n == ISOOnly {
		return text, iso
	}
	if date, ok := ScanDate(text); ok {
		return date.ISO(n)
	}
	if n == Period {
		return periodToISO(text)
	}

	// A serial number has no thousands separators, so a comma is its decimal mark.
	if x, ok := decimal(strings.Replace(text, ",", ".", 1)); ok {
		return n.NumberToISO(x)
	}
	return "", false
}

// Excel's serial numbers. Those before March 1900 are off by a leap day that did not exist.
const (
	firstSerial = 61      // 1900-03-01
	unixSerial  = 25569   // 1970-01-01
	lastSerial  = 2958465 // 9999-12-31
)

const isoLayout = "2006-01-02T15:04:05"

// NumberToISO is like ToISO for a number. In a column of times, other numbers are Unix times.
func (n DateNotation) NumberToISO(x float64) (string, bool) {
	switch {
	case n == Excel && firstSerial <= x && x <= lastSerial:
		// Exports cut the fraction short, so that 2:00 would otherwise be 1:59:59.7.
		seconds := math.Round((x - unixSerial) * 24 * 60 * 60)
		return time.Unix(int64(seconds), 0).UTC().Format(isoLayout), true
	case n == YearFirst:
		return compactToISO(strconv.FormatFloat(x, 'f', -1, 64))
	case n == Period && x == math.Trunc(x):
		return periodToISO(strconv.FormatFloat(x, 'f', 0, 64))
	}
	return "", false
}

// compactToISO rewrites a date without separators. One with only an hour is not read, because Unix times have as many digits.
func compactToISO(digits string) (string, bool) {
	for _, layout := range []string{"20060102", "200601021504", "20060102150405"} {
		if len(digits) != len(layout) {
			continue
		}
		if t, err := time.Parse(layout, digits); err == nil && t.Year() < 3000 {
			return t.Format(isoLayout), true
		}
	}
	return "", false
}

// WrittenDate is a date, and perhaps a time of day, whose three fields are still in the order of their text.
type WrittenDate struct {
	Fields [3]DateField
	// Order is the field order implied by a month name, a mark such as 年, or a four-digit first field. It is ISOOnly if
	// ambiguous.
	Order DateNotation

	clock    time.Duration // since midnight
	hasClock bool
	offset   string // as in ISO 8601, or empty
}

// DateField is a day, a month or a year.
type DateField struct {
	Value  int
	Digits int // 0 for the name of a month
}

// centuryPivot is the first two-digit year that belongs to the 20th century, as in POSIX.
const centuryPivot = 69

// asYear returns the year that a field of two or four digits stands for.
func (f DateField) asYear() (int, bool) {
	switch {
	case f.Digits == 2 && f.Value < centuryPivot:
		return 2000 + f.Value, true
	case f.Digits == 2:
		return 1900 + f.Value, true
	}
	return f.Value, f.Digits == 4
}

// Day returns the midnight in UTC of the date in a column with a notation, if that day exists.
func (d *WrittenDate) Day(n DateNotation) (time.Time, bool) {
	var year, month, day DateField
	switch f := d.Fields; d.orderIn(n) {
	case DayFirst:
		day, month, year = f[0], f[1], f[2]
	case MonthFirst:
		month, day, year = f[0], f[1], f[2]
	case YearFirst:
		year, month, day = f[0], f[1], f[2]
	default:
		return time.Time{}, false
	}

	fullYear, ok := year.asYear()
	if !ok {
		return time.Time{}, false
	}

	t := time.Date(fullYear, time.Month(month.Value), day.Value, 0, 0, 0, 0, time.UTC)
	short := day.Digits > 0 && day.Digits <= 2 && month.Digits <= 2
	return t, short && int(t.Month()) == month.Value
}

// orderIn returns the order of the fields in a column with a notation.
func (d *WrittenDate) orderIn(n DateNotation) DateNotation {
	// 05-Jan-23 nearly always begins with its day, but a notation can say otherwise.
	reversible := d.Order == DayFirst && d.Fields[2].Digits <= 2
	if d.Order == ISOOnly || reversible && n == YearFirst {
		return n
	}
	return d.Order
}

// ISO is like DateNotation.ToISO for the date's text.
func (d *WrittenDate) ISO(n DateNotation) (string, bool) {
	day, ok := d.Day(n)
	t := day.Add(d.clock)
	switch {
	case !ok || t.Year() > 9999:
		return "", false
	case d.hasClock:
		return strings.TrimSuffix(t.Format(time.RFC3339Nano), "Z") + d.offset, true
	}
	return t.Format(time.DateOnly), true
}
