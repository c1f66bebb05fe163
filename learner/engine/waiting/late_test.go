package waiting

import (
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

func withDefault(t *testing.T, dir string, now *time.Time, replayed string) *Store {
	s := New("server", func() time.Time { return *now }, time.Hour, false)
	s.SetDefault(Default{Label: []byte("no"), Judge: func(out, _, _ []byte) ([]byte, error) { return out, nil }})
	s.Replayed(replayed)
	if dir != "" {
		if err := s.Open(filepath.Join(dir, "waiting"), slog.Default()); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// lessons returns the datum and the label of all that are due.
func lessons(t *testing.T, s *Store) (all []string) {
	for due := s.Due(); len(due) > 0; due = s.Due() {
		for _, l := range due {
			e, err := s.Take(l.ID)
			if err != nil {
				t.Fatal(err)
			}
			if !l.Discarded() {
				all = append(all, string(e.Data)+"="+string(l.Label))
			}
		}
		s.Finish(due)
	}
	return all
}

func TestLabelsMoveWithTheirPredictions(t *testing.T) {
	now, abandoned := time.Now(), t.TempDir()
	first, heir, claimant := withDefault(t, "", &now, ""), withDefault(t, abandoned, &now, ""), withDefault(t, t.TempDir(), &now, "")
	a, b := first.Add([]byte("a"), nil), first.Add([]byte("b"), nil)
	first.Add([]byte("c"), nil)
	_, err := first.Mark(nil, a, []byte("yes"))
	err = errors.Join(err, first.HandOver(heir.Inherit))
	_, failed := heir.Mark(nil, b, []byte("buy"))
	if err := errors.Join(err, failed, heir.Close(), claimant.Claim([]string{filepath.Join(abandoned, "waiting")})); err != nil {
		t.Fatal(err)
	}
	early := lessons(t, claimant)
	now = now.Add(100 * time.Hour)
	if got := lessons(t, claimant); len(early)+len(lessons(t, first)) > 0 || !slices.Equal(got, []string{"a=yes", "b=buy", "c=no"}) {
		t.Errorf("got %q, and %q before their time", got, early)
	}
}

// The first heir stops after one batch, and another one gets the rest.
func TestLabelsStayWithTheirPredictionsIfTheHeirChanges(t *testing.T) {
	now := time.Now()
	leaving := withDefault(t, "", &now, "")
	heirs := []*Store{withDefault(t, "", &now, ""), withDefault(t, "", &now, "")}
	if _, err := leaving.Mark(nil, leaving.Add([]byte("a"), nil), []byte("yes")); err != nil {
		t.Fatal(err)
	}

	heir := heirs[0]
	err := leaving.HandOver(func(batch []byte) error {
		defer func() { heir = heirs[1] }()
		return heir.Inherit(batch)
	})

	now = now.Add(100 * time.Hour)
	got := slices.Concat(lessons(t, heirs[0]), lessons(t, heirs[1]), lessons(t, leaving))
	if err != nil || !slices.Equal(got, []string{"a=yes"}) {
		t.Errorf("the stores learn %q, want the label once: %v", got, err)
	}
}

// The process ends when the journal has a prediction, and the store has not removed it.
func TestReplayedLessonIsNotRepeated(t *testing.T) {
	now, dir := time.Now(), t.TempDir()
	s := withDefault(t, dir, &now, "")
	s.Add([]byte("a"), nil)
	s.Add([]byte("b"), nil)
	now = now.Add(time.Hour)
	learned := s.Due()[0]
	s = withDefault(t, dir, &now, learned.ID)
	now = now.Add(time.Hour)
	if got := lessons(t, s); !slices.Equal(got, []string{"b=no"}) {
		t.Errorf("got %q", got)
	}
}

// The predictions that fit wait for the whole timeout. The others are never learned, with or without a label.
func TestAFullStoreKeepsItsPredictions(t *testing.T) {
	now := time.Now()
	s := withDefault(t, "", &now, "")
	datum := make([]byte, maxBytes/8)
	var ids []string
	for range 10 {
		ids = append(ids, s.Add(datum, nil))
	}
	if got := s.Due(); len(got) != 0 || s.lost != (losses{displaced: 3}) {
		t.Errorf("got %d lessons, and %+v", len(got), s.lost)
	}

	_, first := s.Mark(nil, ids[0], []byte("yes"))
	_, last := s.Mark(nil, ids[9], []byte("yes"))
	now = now.Add(time.Hour)
	if got := s.Due(); first != nil || !errors.Is(last, ErrUnknown) || len(got) != 7 {
		t.Errorf("got %d lessons; the first label: %v; the last: %v", len(got), first, last)
	}
}

// Other files fill the disk, so predictions have to end early.
func TestPredictionsThatEndEarlyGetNoDefault(t *testing.T) {
	now := time.Now()
	s := withDefault(t, t.TempDir(), &now, "")
	s.Add([]byte("a"), nil)
	if _, err := s.Mark(nil, s.Add([]byte("b"), nil), []byte("yes")); err != nil {
		t.Fatal(err)
	}

	s.disk.limit = s.disk.bytes
	if s.Add([]byte("c"), nil); s.count() != 2 {
		t.Errorf("a full disk has %d predictions", s.count())
	}
	if early := s.Due(); len(early) != 1 || !early[0].Discarded() { // the model refuses them for now
		t.Errorf("the early lessons are %+v", early)
	}
	now = now.Add(time.Hour)
	if got := lessons(t, s); !slices.Equal(got, []string{"b=yes"}) {
		t.Errorf("got %q", got)
	}
}

// A mark may arrive before or after its prediction, and lasts through a restart.
func TestDiscardedPredictionsAreNotLearned(t *testing.T) {
	now, dir := time.Now(), t.TempDir()
	s := withDefault(t, dir, &now, "")
	hedged, abandoned := attemptid.New(), attemptid.New()
	s.Discard([]attemptid.ID{abandoned})
	now = now.Add(time.Hour)
	lessons(t, s) // which drops old labels

	s.AddAttempt(hedged.Numbered(1), []byte("unused"), nil)
	used := s.AddAttempt(hedged.Numbered(2), []byte("used"), nil)
	s.AddAttempt(abandoned.Numbered(3), []byte("late"), nil)
	s.Add([]byte("other"), nil)
	s.Discard([]attemptid.ID{hedged.Numbered(1)})
	_, err := s.Mark(nil, used, []byte("yes"))
	if err := errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}

	s = withDefault(t, dir, &now, "")
	now = now.Add(time.Hour)
	if got := lessons(t, s); !slices.Equal(got, []string{"used=yes", "other=no"}) {
		t.Errorf("got %q", got)
	}
}
