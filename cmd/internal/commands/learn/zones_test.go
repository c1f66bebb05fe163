package learn

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// openingHours returns a table of times from the first days of 2024, which are written in some zones in turn.
func openingHours(days int, layout string, zones ...string) string {
	const rows = 200
	return repeat("at,open", rows, func(i int) string {
		at := time.Date(2024, 1, 1+i*days/rows, i*7%24, 0, 0, 0, time.UTC)
		zone, _ := cell.ZoneNamed(zones[i%len(zones)])
		return fmt.Sprint(at.In(zone).Format(layout), ",", at.Hour() > 12)
	})
}

func TestZoneIsDeclared(t *testing.T) {
	for _, test := range []struct {
		name, file, options, zone string
		warns                     bool
	}{
		{name: "UTC", file: openingHours(30, time.RFC3339, "UTC"), zone: "UTC"},
		{name: "one offset", file: openingHours(30, time.RFC3339, "Asia/Tokyo"), zone: "+09:00"},
		{name: "both seasons", file: openingHours(200, time.RFC3339, "America/New_York"), zone: "America/New_York"},
		{name: "winter", file: openingHours(30, time.RFC3339, "America/New_York"), zone: "America/New_York", warns: true},
		{name: "one offset all year", file: openingHours(200, time.RFC3339, "America/Bogota"), zone: "-05:00"},
		{name: "rarely seasonal", file: openingHours(30, time.RFC3339, "America/Sao_Paulo"), zone: "-03:00", warns: true},
		{name: "two places", file: openingHours(200, time.RFC3339, "-05:00", "-04:00")},
		{name: "no offsets", file: openingHours(30, time.DateTime, "UTC")},
		{name: "chosen", file: openingHours(30, time.DateTime, "UTC"), options: "--zone Asia/Tokyo", zone: "Asia/Tokyo"},
		{name: "declined", file: openingHours(30, time.RFC3339, "UTC"), options: "--zone none"},
	} {
		t.Run(test.name, func(t *testing.T) {
			folder(t, map[string]string{"a.csv": test.file})
			p := resultOf(t, "", strings.Fields("a.csv --label open --linear "+test.options)...)
			config, err := os.ReadFile("a.json")
			if err != nil {
				t.Fatal(err)
			}

			_, rest, _ := strings.Cut(string(config), `"zone": "`)
			if zone, _, _ := strings.Cut(rest, `"`); zone != test.zone {
				t.Errorf("the zone is %q, want %q", zone, test.zone)
			}
			if strings.Contains(fmt.Sprint(p.Warnings), "--zone") != test.warns {
				t.Errorf("the warnings are %q", p.Warnings)
			}
		})
	}
}

func TestSameInstantsGetSameAnswers(t *testing.T) {
	folder(t, map[string]string{
		"local.csv":   openingHours(200, time.RFC3339, "America/New_York"),
		"others.csv":  openingHours(200, time.RFC3339, "UTC", "Asia/Kolkata"),
		"naive.csv":   openingHours(200, time.DateTime, "America/New_York"),
		"second.json": `{"edition": 2, "method": "adaptive"}`,
	})
	for _, options := range []string{"--linear", "--config second.json", "--from local.jubatus"} {
		resultOf(t, "", strings.Fields("local.csv --label open "+options)...)
		want, _ := predicted(t, "", "local.jubatus", "local.csv")
		for _, file := range []string{"others.csv", "naive.csv"} {
			got, _ := predicted(t, "", "local.jubatus", file)
			if !slices.EqualFunc(got, want, func(a, b []string) bool { return slices.Equal(a[1:], b[1:]) }) {
				t.Errorf("%s: %s gets %v, want %v", options, file, got[:4], want[:4])
			}
		}
	}
}
