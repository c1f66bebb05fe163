package pending

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestStore(t *testing.T) {
	now := time.Unix(1000, 0)
	s := New("10.0.0.1_9199", func() time.Time { return now })
	data := []byte("data")
	id := s.Add(data, []byte("answer"))
	copy(data, "else") // the store has a copy
	if server, ok := Issuer(id); !ok || server != "10.0.0.1_9199" {
		t.Errorf("%s was issued by %q, %v", id, server, ok)
	}
	if other := s.Add(nil, nil); other == id {
		t.Errorf("two entries have the id %s", id)
	}
	if e, err := s.Take(id); err != nil || string(e.Data) != "data" || string(e.Answer) != "answer" {
		t.Errorf("Take(%s) = %q, %v", id, e, err)
	}
	for _, id := range []string{id, "", "10.0.0.1_9199-00"} {
		if _, err := s.Take(id); !errors.Is(err, ErrUnknown) {
			t.Errorf("Take(%q): %v", id, err)
		}
	}
	id = s.Add(nil, nil)
	now = now.Add(Time - 1)
	later := s.Add(nil, nil)
	now = now.Add(1)
	if _, err := s.Take(id); err == nil {
		t.Error("an entry is returned after its time")
	}
	if _, err := s.Take(later); err != nil {
		t.Error(err)
	}
	id = s.Add(nil, nil)
	s.Clear()
	if _, err := s.Take(id); err == nil {
		t.Error("an entry is returned after Clear")
	}
}

func TestIssuer(t *testing.T) {
	for id, want := range map[string]string{"": "", "-1": "", "a": "", "::1_9199-7f": "::1_9199", "my-host_1-7f": "my-host_1"} {
		got, ok := Issuer(id)
		if got != want || ok != (want != "") {
			t.Errorf("Issuer(%q) = %q, %v", id, got, ok)
		}
	}
	if _, err := New("", time.Now).Take(strings.Repeat("x", 1<<20)); err == nil {
		t.Error("found an entry")
	}
}
