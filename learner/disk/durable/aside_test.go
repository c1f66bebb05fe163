package durable

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/learner/replica"
)

// The latest replaced models are kept. Those that could not be merged are never deleted.
func TestSetAside(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t))
		if dir, err := s.SetAside(t.Context(), true); dir != "" || err != nil {
			t.Errorf("an empty model is set aside in %q: %v", dir, err)
		}

		dirs := map[string]string{} // by the model
		for i, text := range []string{"a", "b", "c", "d"} {
			s.push(text)
			time.Sleep(time.Second) // for another name
			dir, err := s.SetAside(t.Context(), i == 0)
			succeed(t, err)
			dirs[s.notes.text] = dir
		}

		for _, text := range []string{"a", "abc", "abcd"} {
			expectModel(t, dirs[text], text)
		}
		if _, err := os.Stat(dirs["ab"]); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the oldest replaced model remains: %v", err)
		}
	})
}

func TestSwitchKeepsTheReplacedModel(t *testing.T) {
	s := openServer(t, newDir(t))
	s.push("old")

	aside, err := s.Switch(t.Context(), replica.Switch{Keep: replica.Previous, Commit: func() { s.notes.text = "new" }})
	succeed(t, err)
	s.push("er")

	expectModel(t, aside.Dir, "old")
	expectModel(t, s.crash(), "newer")
}
