package declared

import "regexp"

// zoneMember matches the option "zone". It does not match a column of that name, because kinds begin with a small letter.
const zoneMember = `"zone"\s*:\s*"[A-Z+-][^"]*"`

var zoneWithComma = regexp.MustCompile(`,\s*` + zoneMember + `|` + zoneMember + `\s*,\s*`)

// WithoutZones returns a configuration without the zones of its columns, which releases before 1.6.0 refuse.
// It edits the text, so that the order of the columns and the layout remain.
func WithoutZones(text string) string { return zoneWithComma.ReplaceAllString(text, "") }
