package declared

import (
	"regexp"
)

// These expressions match options of columns. They cannot match columns with the same names, whose values would be kinds.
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
