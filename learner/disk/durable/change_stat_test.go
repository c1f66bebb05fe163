package durable

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

func TestStatKeepsModel(t *testing.T) {
	for text, want := range map[string]bool{
		`{"edition": 2, "window_size": 8, "max_keys": 20}`: true,
		`{"edition": 2, "window_size": 9, "max_keys": 10}`: false,
	} {
		after, err := config.Parse([]byte(text))
		if err != nil || Keeps("stat", `{"edition": 2, "window_size": 8, "max_keys": 10}`, after) != want {
			t.Errorf("%s: want %t, error %v", text, want, err)
		}
	}
}
