package tails

import "testing"

func TestHoursAreThoseOfTheDeclaredZone(t *testing.T) {
	const fridayEvening, saturdayNight = 22, 24 + 2
	m := detector(t, "node", `{"local": {"kind": "time", "zone": "America/New_York"}, "plain": "time"}`)
	for key, want := range map[string]int{"local": fridayEvening, "plain": saturdayNight} {
		for _, value := range []any{"2024-07-06T02:00:00Z", "2024-07-06T11:00:00+09:00", 1720231200} {
			o, err := m.observe(of(key, value, "v", 1), new(Scratch))
			if err != nil {
				t.Fatal(err)
			}
			if got := o.hour; got != want {
				t.Errorf("%s: %v has the hour %d, want %d", key, value, got, want)
			}
		}
	}
}
