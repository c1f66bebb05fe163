package declared

import (
	"maps"
	"regexp"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/config"
)

// These expressions match options. They do not match columns of the same names, because no kind is like their values.
var (
	zoneOption     = withComma(`"zone"\s*:\s*"[A-Z+-][^"]*"`)
	notationOption = withComma(`"notation"\s*:\s*"(?:dmy|mdy|ymd|excel)"`)
)

func withComma(member string) *regexp.Regexp {
	return regexp.MustCompile(`,\s*` + member + `|` + member + `\s*,\s*`)
}

// WithoutDateNotations returns a configuration without the notations of its columns of times, which releases before 1.7.0 refuse.
// It edits the text, so that the order of the columns and the layout remain.
func WithoutDateNotations(text string) string { return notationOption.ReplaceAllString(text, "") }

// WithoutZones is like WithoutDateNotations for releases before 1.6.0, which also refuse the zones of columns.
func WithoutZones(text string) string {
	return zoneOption.ReplaceAllString(WithoutDateNotations(text), "")
}

// SameZones reports whether two configurations give each column the same zone, or none.
func SameZones(a, b string) bool { return a == b || maps.Equal(zones(a), zones(b)) }

// SameDateNotations reports whether two configurations give each column of times the same notation, or none.
func SameDateNotations(a, b string) bool {
	return a == b || maps.Equal(dateNotations(a), dateNotations(b))
}

// parsed returns nil for an invalid configuration, which thus has no columns.
func parsed(text string) *config.Value {
	cfg, _ := config.Parse([]byte(text))
	return cfg
}

// zones returns the names of a configuration's zones by key.
func zones(text string) map[string]string {
	columns, _ := All(parsed(text))
	byKey := map[string]string{}
	for _, c := range columns {
		if c.Zone != nil {
			byKey[c.Key] = c.Zone.String()
		}
	}
	return byKey
}

// dateNotations returns those that a configuration declares, by key.
func dateNotations(text string) map[string]cell.DateNotation {
	columns, _ := All(parsed(text))
	byKey := map[string]cell.DateNotation{}
	for _, c := range columns {
		if c.Dates != cell.ISOOnly {
			byKey[c.Key] = c.Dates
		}
	}
	return byKey
}
