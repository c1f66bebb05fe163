package config

import "testing"

func TestJSONKeepsValues(t *testing.T) {
	want, err := Parse([]byte(`{"z": [1, 1.0, -2.5e-300, 03, true, null, []], "a\"<\n": {"€": "\u0001", "b": {}}}`))
	if err != nil {
		t.Fatal(err)
	}
	text := Encode(want)
	if got, err := Parse([]byte(text)); err != nil || !Equal(got, want) || got.Members[0].Name != "z" {
		t.Errorf("%s: %v", text, err)
	}
}
