package cell

import (
	"testing"
	"time"
)

func TestZoneNames(t *testing.T) {
	for _, name := range []string{"UTC", "+09:00", "-03:30", "Etc/GMT+5", "America/Argentina/Buenos_Aires", "America/Port-au-Prince"} {
		if zone, ok := ZoneNamed(name); !ok || zone.String() != name {
			t.Errorf("%s is read as %v, %v", name, zone, ok)
		}
	}
	for _, name := range []string{"", "Local", "localtime", "posixrules", "right/UTC", "Asia", "Asia//Tokyo", "Mars/Olympus", "+9", "+24:00"} {
		if _, ok := ZoneNamed(name); ok {
			t.Errorf("%q is accepted", name)
		}
	}
}

func TestTimesInZones(t *testing.T) {
	for _, test := range []struct{ zone, text, want string }{
		{"", "2024-07-01T12:00:00+02:00", "2024-07-01T12:00:00+02:00"},
		{"", "2024-07-01 12:00", "2024-07-01T12:00:00Z"},
		{"UTC", "2024-07-01T02:00:00+09:00", "2024-06-30T17:00:00Z"},
		{"+05:30", "2024-07-01 12:00:00 UTC", "2024-07-01T17:30:00+05:30"},
		{"America/New_York", "2024-01-01T12:00:00Z", "2024-01-01T07:00:00-05:00"},
		{"America/New_York", "2024-07-01 12:00:00+00", "2024-07-01T08:00:00-04:00"},
		{"America/New_York", "2024-07-01 12:00", "2024-07-01T12:00:00-04:00"},
		{"America/New_York", "2024-07-01", "2024-07-01T00:00:00-04:00"},
		{"America/Sao_Paulo", "2018-11-04", "2018-11-04T00:00:00-03:00"}, // this day began at 01:00
	} {
		var s Spelling
		s.Zone, _ = ZoneNamed(test.zone)
		if got, ok := s.Time([]byte(test.text)); !ok || got.Format(time.RFC3339) != test.want {
			t.Errorf("%s in %q is %v, want %s", test.text, test.zone, got, test.want)
		}
	}
}
