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

func TestMinutes(t *testing.T) {
	for text, want := range map[string]float64{
		"3:09": 189, "03:09": 189, "75:30": 4530, "0:07.5": 7.5, "1:02:03": 3723,
		"3:9": 0, "3:60": 0, "3:09 AM": 0, "3.09": 0, "3.0:09": 0, ":09": 0, "3:": 0, "": 0,
	} {
		if got, ok := Minutes.Parse(text); ok != (want != 0) || ok && got != want {
			t.Errorf("%q is %v, %t; want %v", text, got, ok, want)
		}
	}
}
