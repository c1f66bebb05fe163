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

// unclearZones are the abbreviations of zones that have several meanings, or that few people use. Any other word in capitals
// after a time is more likely the level of a log line, such as INFO, or a method, such as GET.
const unclearZones = `ADT|AMT|AST|BST|CDT|CST|GST|IST|MSD|SST|AFT|AZT|BDT|BNT|BTT|CVT|ECT|FJT|FKT|GFT|GYT|KGT|MMT|MUT|MVT|NCT|PGT|PYT|` +
	`RET|SBT|SCT|SRT|TJT|TLT|TMT|VUT|ALMT|AMST|AZOT|BRST|CHST|EDST|HADT|HAST|IRDT|IRKT|KRAT|MAGT|NOVT|OMST|PETT|PYST|SAMT|SLST|ULAT|VLAT|YAKT|YEKT`

// fullZones is the pattern of the longer names of zones after a time: Europe/Berlin, [Europe/Berlin] or (Moscow Standard Time).
const fullZones = ` ?\[?[A-Z][a-z]+/[\w/+-]+\]?| \([A-Za-z ]+ Time\)`

var (
	onlyZone  = regexp.MustCompile(`^(?:` + fullZones + `| \([A-Z]{3,4}\)| [A-Z]{3,4})$`)
	zonedTime = regexp.MustCompile(`^(.*\d:\d\d(?:[.,]\d+)?(?: [AP]M)?)(?:` + fullZones + `| \([A-Z]{2,3}[TKZ]\)| (?:` + unclearZones + `))$`)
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
