package cell

import (
	"regexp"
	"sync"
	"time"
	_ "time/tzdata" // for machines and container images without a zone database
)

var (
	// zoneName excludes files such as localtime and posixrules, which differ between machines.
	zoneName   = regexp.MustCompile(`^[A-Z][\w+-]{1,30}(/[A-Z][\w+-]{1,30}){0,2}$`)
	zoneOffset = regexp.MustCompile(`^[+-]([01]\d|2[0-3]):[0-5]\d$`)

	// loadedZones has a *time.Location by name, so that columns share a zone's table of transitions.
	loadedZones sync.Map
)

// ParseOffset returns the seconds of an offset from UTC, such as +09:00.
func ParseOffset(text string) (seconds int32, ok bool) {
	t, err := time.Parse("-07:00", text)
	_, offset := t.Zone()
	return int32(offset), err == nil && zoneOffset.MatchString(text)
}

// AppendOffset reverses ParseOffset.
func AppendOffset(b []byte, seconds int32) []byte {
	sign := byte('+')
	if seconds < 0 {
		sign = '-'
		seconds = -seconds
	}
	hours, minutes := byte(seconds/3600), byte(seconds/60%60)
	return append(b, sign, '0'+hours/10, '0'+hours%10, ':', '0'+minutes/10, '0'+minutes%10)
}

// ZoneNamed returns a zone such as UTC, Asia/Tokyo or +09:00, whose String method returns that name.
// It knows no name for the machine's own zone, because a model must mean the same everywhere.
func ZoneNamed(name string) (*time.Location, bool) {
	if offset, ok := ParseOffset(name); ok {
		return time.FixedZone(name, int(offset)), true
	}
	if name == "Local" || !zoneName.MatchString(name) {
		return nil, false
	}

	if zone, ok := loadedZones.Load(name); ok {
		return zone.(*time.Location), true
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil, false
	}
	loadedZones.Store(name, zone)
	return zone, true
}

// Time is like ParseTime for a value of the column. If the column has a zone, a time with an offset is converted to it,
// and a date or a time without an offset is a local time there.
func (s *Spelling) Time(text []byte) (time.Time, bool) {
	t, _, ok := s.TimeOffset(text)
	return t, ok
}

// TimeOffset is like Time, and also reports whether the text has an offset.
func (s *Spelling) TimeOffset(text []byte) (t time.Time, hasOffset, ok bool) {
	t, hasOffset, ok = ParseTimeOffset(text)
	switch {
	case !ok || s.Zone == nil:
		return t, hasOffset, ok
	case hasOffset:
		return t.In(s.Zone), true, true
	}

	// A fixed offset keeps the hour and the date as they are written, even if daylight saving time skips that hour.
	_, offset := time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, s.Zone).Zone()
	return t.Add(-time.Duration(offset) * time.Second).In(time.FixedZone("", offset)), false, true
}

// UnixTime is like the function UnixTime, but converts the time to the column's zone if it has one.
func (s *Spelling) UnixTime(x float64) (time.Time, bool) {
	t, ok := UnixTime(x)
	if s.Zone != nil {
		t = t.In(s.Zone)
	}
	return t, ok
}
