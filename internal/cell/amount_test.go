package cell

import "testing"

func TestAmount(t *testing.T) {
	for text, want := range map[string]string{
		"$1,200.50": "1,200.50|$", "-$5": "-5|$", "$-5": "-5|$", "($5.00)": "-5.00|$", "R$ 3,50": "3,50|R$", "USD 7": "7|USD",
		"1\u00a0200,00 €": "1200,00|€", "1'200.5": "1200.5|", "\u22127": "-7|", "(12)": "-12|", "12.5-": "-12.5|", "12%": "12|%", "3 km/h": "3|km/h",
		"21.5 °C": "21.5|°C", "5kg": "5|kg", "300円": "300|円",
		"A1": "", "12 34": "", "1234 567": "", "1.5 000": "", "1 000.5 000": "", "$5 kg": "", "-$-5": "", "(-5)": "", "2024-05-01": "",
		"10:30": "", "5 Main Street": "", "$": "", "": "", "()": "",
	} {
		got := ""
		if number, unit, ok := Amount(text); ok {
			got = number + "|" + unit
		}
		if got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestSpelling(t *testing.T) {
	s := Spelling{Notation: Comma, Unit: "kg", Missing: []string{"-999", "unknown"}}
	for text, want := range map[string]float64{"1.200,5 kg": 1200.5, "3": 3, "(2 kg)": -2, "2.5": 2.5, "3 lb": 0, "kg": 0} {
		if got, ok := s.Number([]byte(text)); got != want || ok != (want != 0) {
			t.Errorf("%q: %v, %t; want %v", text, got, ok, want)
		}
	}
	for text, want := range map[string]bool{"": true, "unknown": true, "-999.0": true, "NA": false, "999": false} {
		if s.IsMissing(text) != want {
			t.Errorf("%q is missing: want %t", text, want)
		}
	}
}

func TestUndeclaredUnits(t *testing.T) {
	for _, test := range []struct {
		unit, text string
		want       float64
	}{
		{"", "64%", 0.64}, {"%", "64%", 64}, {"kg", "64%", 0},
		{"", "$1,422.20", 1422.2}, {"", "5 EUR", 5}, {"€", "$5", 0}, {"", "5 kg", 0}, {"", "5K", 0},
	} {
		s := Spelling{Unit: test.unit}
		if got, ok := s.Number([]byte(test.text)); got != test.want || ok != (test.want != 0) {
			t.Errorf("%+v: %v, %t", test, got, ok)
		}
	}
}

func FuzzSpelling(f *testing.F) {
	f.Add("($1 200,5)", "$", uint8(1))
	f.Fuzz(func(t *testing.T, text, unit string, notation uint8) {
		s := Spelling{Notation: Notation(notation % 4), Unit: unit}
		if x, _ := s.Number([]byte(text)); x-x != 0 {
			t.Errorf("%q is %v", text, x)
		}
	})
}
