package waiting

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// takesOnce demands that each id has its index as its datum, and is valid once.
func takesOnce(t *testing.T, s *Store, ids []string) {
	t.Helper()
	for i, id := range ids {
		if e, err := s.Take(id); err != nil || string(e.Data) != fmt.Sprint(i) || !e.Inherited {
			t.Fatalf("%s has %.20q, %v", id, e.Data, err)
		}
		if _, err := s.Take(id); !errors.Is(err, ErrUnknown) {
			t.Fatalf("%s is valid twice", id)
		}
	}
}

func TestHandOver(t *testing.T) {
	first, second, third := newHarness(t, false), newHarness(t, false), newHarness(t, false)
	diskless := New("b_1", first.now, time.Hour, false)
	var ids []string
	for i := range 600 {
		ids = append(ids, []*Store{first.Store, diskless}[i%2].Add(fmt.Append(nil, i), []byte(strings.Repeat("a", 2000))))
	}
	lost, sent := errors.New("the answer is lost"), 0
	err := first.HandOver(func(batch []byte) error {
		sent++
		return errors.Join(second.Inherit(batch), map[int]error{2: lost}[sent])
	})
	if !errors.Is(err, lost) {
		t.Fatal(err)
	}
	first.restart()
	if err := errors.Join(first.HandOver(second.Inherit), diskless.HandOver(second.Inherit)); err != nil {
		t.Fatal(err)
	}
	second.restart()
	if got := [3]int{counts(first.Store)[0], counts(diskless)[0], counts(second.Store)[0]}; got != [3]int{0, 0, 600} {
		t.Fatalf("%v wait", got)
	}
	if err := errors.Join(second.Close(), third.Claim([]string{second.dir, second.dir + "-missing"})); err != nil {
		t.Fatal(err)
	}
	third.restart()
	takesOnce(t, third.Store, ids[:300])
	third.at = third.at.Add(time.Hour) // they keep their times
	if got := counts(third.Store); got != [3]int{0, 300, 0} {
		t.Errorf("%v wait, have expired and were displaced", got)
	}
}

func TestCopiesAreNotTheClients(t *testing.T) {
	current, challenger := newHarness(t, false), newHarness(t, false)
	id := current.Add([]byte("0"), []byte("current"))
	challenger.Copy(id, Entry{Data: []byte("0"), Answer: []byte("challenger"), At: challenger.at.UnixNano()})
	challenger.restart()
	if _, err := challenger.Take(id); err == nil || counts(challenger.Store)[0] != 0 {
		t.Error("a copy takes a client's label")
	}
	if e, err := challenger.Take(CopyID(id)); err != nil || string(e.Answer) != "challenger" {
		t.Errorf("the copy is %q, %v", e.Answer, err)
	}
}

func TestPreserve(t *testing.T) {
	s := newHarness(t, false)
	s.Add(nil, nil)
	if err := s.Preserve(func() error { s.Clear(); return nil }); err != nil || counts(s.Store)[0] != 1 {
		t.Errorf("%v wait, %v", counts(s.Store), err)
	}
	s.Clear()
	if counts(s.Store)[0] != 0 {
		t.Errorf("%v wait after Clear", counts(s.Store))
	}
}

func FuzzInherit(f *testing.F) {
	f.Add(appendEntry(nil, Key{15: 1}, Entry{Data: []byte("a"), At: 1 << 62}))
	f.Fuzz(func(t *testing.T, batch []byte) {
		s := New("a_1", time.Now, time.Hour, true)
		_ = s.Inherit(batch)
		before := counts(s)
		_ = s.Inherit(batch)
		if counts(s) != before {
			t.Errorf("%v wait, and %v after the same batch", before, counts(s))
		}
	})
}
