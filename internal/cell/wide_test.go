package cell

import "testing"

func TestFullWidthNumbers(t *testing.T) {
	yen := Spelling{Notation: Grouped, Unit: "円", Missing: []string{"-999"}}
	for text, want := range map[string]float64{"９２": 92, "－１．５": -1.5, "−３": -3, "＋4": 4, "１，２００円": 1200, "（５）": -5} {
		if got, ok := yen.Number([]byte(text)); !ok || got != want {
			t.Errorf("%s: got %v, %v", text, got, ok)
		}
	}
	for _, text := range []string{"９２個", "１．２．３", "－", "－９９９", "Ａ１"} {
		if got, ok := yen.Number([]byte(text)); ok {
			t.Errorf("%s: got %v", text, got)
		}
	}
	if got, ok := Point.Read([]byte("９２")); ok {
		t.Errorf("outside of a column of numbers, got %v", got)
	}
}
