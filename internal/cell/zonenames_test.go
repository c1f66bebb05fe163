package cell

import (
	"testing"
)

func TestHasUnknownZone(t *testing.T) {
	for text, want := range map[string]bool{
		"2024-12-31 13:05:00 CST":           true,
		"2024-12-31 13:05:00.250 IST":       true,
		"12/31/2024 1:05 PM MSD":            true,
		"2024-12-31 13:05:00 Europe/Berlin": true,
		"2024-12-31 13:05:00 MSK":           false,
		"2024-12-31 13:05:00 -0600 CST":     false,
		"2024-12-31 13:05:00 (late)":        false,
		"2024-12-31 13:05:00 ERROR":         false,
		"2024-12-31 12:00 INFO":             false,
		"2024-12-31 12:00:05 WARN":          false,
		"2024-12-31 12:00:05 POST":          false,
		"2024-12-31 12:00:05 (INFO)":        false,
		"2024-12-31 12:00:05 (CST)":         true,
		"Meet at 13:05 CST":                 false,
	} {
		if got := HasUnknownZone(text); got != want {
			t.Errorf("%q: %v, want %v", text, got, want)
		}
	}
}
