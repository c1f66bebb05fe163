package declared

import (
	"regexp"
	"time"

	"github.com/jubatus/jubatus-go/learner/config"
)

// zoneMember matches the option "zone". It does not match a column of that name, because kinds begin with a small letter.
const zoneMember = `"zone"\s*:\s*"[A-Z+-][^"]*"`

var zoneWithComma = regexp.MustCompile(`,\s*` + zoneMember + `|` + zoneMember + `\s*,\s*`)

// WithoutZones returns a configuration without the zones of its columns, which releases before 1.6.0 refuse.
// It edits the text, so that the order of the columns and the layout remain.
func WithoutZones(text string) string { return zoneWithComma.ReplaceAllString(text, "") }

// ZonesConflict reports whether two configurations give a column zones that differ by more than daylight saving time does.
func ZonesConflict(a, b *config.Value) bool {
	const daylightSaving = 3600
	others := offsets(b)
	for key, offset := range offsets(a) {
		if other, ok := others[key]; ok && max(offset-other, other-offset) > daylightSaving {
			return true
		}
	}
	return false
}

// offsets returns the offset of each declared zone on one fixed day, in seconds by key.
func offsets(cfg *config.Value) map[string]int {
	day := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)
	byKey := map[string]int{}
	columns, _ := All(cfg) // an invalid column has no zone
	for _, c := range columns {
		if c.Zone != nil {
			_, byKey[c.Key] = day.In(c.Zone).Zone()
		}
	}
	return byKey
}
