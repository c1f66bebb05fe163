package cell

import (
	"math"
	"regexp"
	"strings"
	"time"
)

// layouts are the ISO 8601 layouts that include a date. Go accepts fractional seconds in all of them.
var layouts = [...]string{
	"2006-01-02T15:04:05Z07:00", "2006-01-02T15:04:05", time.DateOnly, "2006-01-02T15:04",
	"2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07", "2006-01-02T15:04Z07:00",
}

// layoutsFor returns the layouts without the first ones that cannot fit a text, because each failure allocates an error.
func layoutsFor(text string) []string {
	switch {
	case len(text) == len(time.DateOnly):
		return layouts[2:]
	case !strings.ContainsAny(text[len(time.DateOnly):], "Z+-"):
		return layouts[1:]
	}
	return layouts[:]
}

// ParseTime reads a date or a time as in ISO 8601, also with a blank before the hour or the zone.
// A time without a zone is in UTC, and a date is its midnight.
func ParseTime(text []byte) (time.Time, bool) {
	t, _, ok := ParseTimeOffset(text)
	return t, ok
}

// ParseTimeOffset is like ParseTime, and also reports whether the text has an offset, such as Z or +09:00.
func ParseTimeOffset(text []byte) (t time.Time, hasOffset, ok bool) {
	const date, longest = len(time.DateOnly), 40
	if len(text) < date || len(text) > longest || text[4] != '-' || text[7] != '-' {
		return time.Time{}, false, false
	}
	if t, ok := parseComplete(text); ok {
		return t, false, true
	}

	s := string(text)
	if len(s) > date && strings.ContainsRune(" Tt", rune(s[date])) {
		s = s[:date] + "T" + strings.Replace(strings.Replace(s[date+1:], " UTC", "Z", 1), " ", "", 1)
	}
	for _, layout := range layoutsFor(s) {
		if t, err := time.ParseInLocation(layout, s, time.UTC); err == nil {
			return t, strings.Contains(layout, "Z"), true
		}
	}
	return time.Time{}, false, false
}

// parseComplete reads a date, or a time with seconds and without a zone. It completes the text as in RFC 3339, for which the
// package time has a parser that is several times as fast as that for layouts.
func parseComplete(text []byte) (t time.Time, ok bool) {
	const separator = len(time.DateOnly)
	isDate := len(text) == len(time.DateOnly)
	isTime := len(text) == len(time.DateTime) && (text[separator] == ' ' || text[separator] == 'T')
	if !isDate && !isTime {
		return t, false
	}

	complete := []byte("0000-00-00T00:00:00Z")
	copy(complete, text)
	complete[separator] = 'T'
	err := t.UnmarshalText(complete)
	return t, err == nil
}

// UnixTime returns the time of a number in a column of times: seconds since 1970 up to the year
// 5138, and from there on milliseconds, microseconds or nanoseconds.
func UnixTime(x float64) (time.Time, bool) {
	for range 4 {
		if math.Abs(x) < 1e11 {
			seconds := math.Floor(x)
			return time.Unix(int64(seconds), int64(math.Round((x-seconds)*1e6))*1e3).UTC(), true
		}
		x /= 1000
	}
	return time.Time{}, false
}

// LikeUnixTime reports whether a number is a time from 2001 to 2039 in one of the units of UnixTime.
func LikeUnixTime(x float64) bool {
	t, ok := UnixTime(x)
	return ok && 1e9 <= t.Unix() && t.Unix() < 2.2e9
}

var timeName = regexp.MustCompile(`(?i:time|date|stamp|epoch|created|updated|modified|(^|[^a-z])(t|ts|at|when)([^a-z]|$))|[a-z](At|Ts)$`)

// NamesTime reports whether the key of a column suggests that it has times.
func NamesTime(key string) bool { return timeName.MatchString(key[strings.LastIndexByte(key, '/')+1:]) }

// Seconds returns a time in seconds since 1970, to the microsecond.
func Seconds(t time.Time) float64 { return float64(t.UnixMicro()) / 1e6 }
