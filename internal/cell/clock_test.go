package cell

import "testing"

func TestClock(t *testing.T) {
	for text, want := range map[string]float64{
		"04:35:05": 16505, "4:35": 16500, "12:01 AM": 60, "2:30:05 pm": 52205, "36:00:00": 129600, "0:00:01.5": 1.5,
		"2:1": 0, "59:30": 0, "4:60": 0, "13:00 PM": 0, "4:35:05:01": 0, "4.35": 0, "4:": 0, "": 0,
	} {
		got, _ := Clock.Parse(text)
		if IsClock(text) != (want != 0) || want != 0 && got != want {
			t.Errorf("%q is %v, %t; want %v", text, got, IsClock(text), want)
		}
	}
}
