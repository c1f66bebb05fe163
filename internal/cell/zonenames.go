package cell

import (
	"regexp"
	"strings"
)

// zoneOffsets has the abbreviations of zones that have one usual meaning. CST, IST, BST, AST and GST have several.
var zoneOffsets = offsetsByName(map[string]string{
	"-10:00": "HST", "-09:00": "AKST HDT", "-08:00": "PST AKDT", "-07:00": "PDT MST", "-06:00": "MDT", "-05:00": "EST COT PET",
	"-04:00": "EDT BOT CLT VET", "-03:30": "NST", "-03:00": "ART BRT CLST UYT", "-02:30": "NDT",
	"+00:00": "WET", "+01:00": "CET MEZ WAT WEST", "+02:00": "CEST MESZ EET CAT SAST", "+03:00": "EEST EAT MSK TRT IDT",
	"+03:30": "IRST", "+05:00": "PKT UZT", "+05:45": "NPT", "+07:00": "ICT WIB", "+08:00": "AWST HKT MYT PHT SGT WITA",
	"+09:00": "JST KST WIT", "+09:30": "ACST", "+10:00": "AEST", "+10:30": "ACDT", "+11:00": "AEDT", "+12:00": "NZST", "+13:00": "NZDT",
})

func offsetsByName(namesByOffset map[string]string) map[string]string {
	all := map[string]string{}
	for offset, names := range namesByOffset {
		for name := range strings.FieldsSeq(names) {
			all[name] = offset
		}
	}
	return all
}

// zoneNames is the pattern of what can name a zone after a time: CST, Europe/Berlin, [Europe/Berlin] or (Moscow Standard Time).
const zoneNames = `(?: ?\[?[A-Z][a-z]+/[\w/+-]+\]?| \((?:[A-Z]{3,4}|[A-Za-z ]+ Time)\)| [A-Z]{3,4})$`

var (
	onlyZone  = regexp.MustCompile(`^` + zoneNames)
	zonedTime = regexp.MustCompile(`^(.*\d:\d\d(?:[.,]\d+)?(?: [AP]M)?)` + zoneNames)
)

// HasUnknownZone reports whether a text is a time that cannot be read only because its zone does not show the offset.
func HasUnknownZone(text string) bool {
	match := zonedTime.FindStringSubmatch(text)
	if match == nil {
		return false
	}

	_, withZone := ScanDate(text)
	_, withoutZone := ScanDate(match[1])
	return withoutZone && !withZone
}
