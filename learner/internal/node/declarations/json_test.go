package declarations

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/config"
)

func TestJSONKeepsValues(t *testing.T) {
	want, err := config.Parse([]byte(`{"z": [1, 1.0, -2.5e-300, 03, true, null, []], "a\"<\n": {"€": "\u0001", "b": {}}}`))
	if err != nil {
		t.Fatal(err)
	}
	text := appendJSON(nil, want)
	if got, err := config.Parse(text); err != nil || !config.Equal(got, want) || got.Members[0].Name != "z" {
		t.Errorf("%s: %v", text, err)
	}
}
