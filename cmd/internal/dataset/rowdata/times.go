package rowdata

import (
	"strings"
	"time"
)

// SecondsPerDay converts the days in which files count dates and durations.
const SecondsPerDay = 24 * 60 * 60

// LocalTime formats a time that has no zone and is stored as if in UTC. At midnight, it returns only the date.
func LocalTime(t time.Time) string {
	return strings.TrimSuffix(t.UTC().Format("2006-01-02T15:04:05.999999"), "T00:00:00")
}

// TimeOfDay formats a time that is stored as if in UTC, without its date.
func TimeOfDay(t time.Time) string { return t.UTC().Format("15:04:05.999999") }

// ZonedTime formats a time with its offset in a zone. If the zone is nil, it is LocalTime.
func ZonedTime(t time.Time, zone *time.Location) string {
	if zone == nil {
		return LocalTime(t)
	}
	return t.In(zone).Format("2006-01-02T15:04:05.999999Z07:00")
}
