package declared

import (
	"maps"
	"regexp"

	"github.com/jubatus/jubatus-go/learner/config"
)

// zoneMember matches the option "zone". It does not match a column of that name, because kinds begin with a small letter.
const zoneMember = `"zone"\s*:\s*"[A-Z+-][^"]*"`

var zoneWithComma = regexp.MustCompile(`,\s*` + zoneMember + `|` + zoneMember + `\s*,\s*`)

// WithoutZones returns a configuration without the zones of its columns, which releases before 1.6.0 refuse.
// It edits the text, so that the order of the columns and the layout remain.
func WithoutZones(text string) string { return zoneWithComma.ReplaceAllString(text, "") }

// SameZones reports whether two configurations give each column the same zone, or none.
func SameZones(a, b string) bool { return a == b || maps.Equal(zones(a), zones(b)) }

// zones returns the names of a configuration's zones by key.
func zones(text string) map[string]string {
	cfg, _ := config.Parse([]byte(text)) // an invalid configuration has no zones
	columns, _ := All(cfg)
	byKey := map[string]string{}
	for _, c := range columns {
		if c.Zone != nil {
			byKey[c.Key] = c.Zone.String()
		}
	}
	return byKey
}
