package waiting

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// pair is a store and the holder of its mirror.
type pair struct{ owner, holder *machine }

func newPair(t *testing.T) pair {
	p := pair{newMachine(t), newMachine(t)}
	p.holder.must(p.holder.OpenMirrors())
	return p
}

func (p pair) begin() {
	p.holder.must(p.holder.Mirrors().Begin("owner", "first", ""))
	p.owner.BeginFeed()
}

// follow brings the mirror up to date, and returns the number of messages.
func (p pair) follow() (messages int) {
	p.owner.Helper()
	for more := true; more; messages++ {
		changes, further, err := p.owner.NextChanges()
		p.owner.must(errors.Join(err, p.holder.Mirrors().Follow("owner", "first", changes)))
		more = further
	}
	return messages
}

func (p pair) takeOver(hasAllLabels bool) {
	p.holder.Helper()
	p.holder.must(p.holder.Mirrors().All()[0].TakeOver(hasAllLabels))
	if left := p.holder.Mirrors().All(); len(left) > 0 {
		p.holder.Errorf("%d mirrors remain", len(left))
	}
}

func TestAMirrorFollowsItsStore(t *testing.T) {
	p := newPair(t)
	p.holder.now = p.holder.now.Add(100 * time.Hour)
	p.owner.label(p.owner.predict("earlier click"))
	p.owner.predict("earlier view")
	p.begin()
	p.follow()

	unused := attemptid.New()
	p.owner.AddAttempt(unused, []byte("discarded"), nil)
	p.owner.Discard([]attemptid.ID{unused})
	p.owner.label(p.owner.predict("click"))
	p.owner.predict("view")
	_, err := p.owner.Take(p.owner.predict("taken"))
	p.owner.must(err)
	p.follow()

	p.holder.failPower()
	p.holder.must(p.holder.OpenMirrors())
	if err := p.holder.Mirrors().Follow("owner", "first", Changes{}); !errors.Is(err, ErrNoMirror) {
		t.Errorf("the mirror of an earlier process returns %v", err)
	}
	p.takeOver(true)
	p.holder.failPower()
	if early := p.holder.Due(); len(early) > 0 {
		t.Errorf("%d predictions have aged by the difference of the clocks", len(early))
	}
	p.holder.wantLessons("earlier click=yes", "earlier view=no", "click=yes", "view=no")
}

func TestAMirrorIsFilledInBatches(t *testing.T) {
	p := newPair(t)
	const count = 100
	for range count {
		p.owner.predict(strings.Repeat("x", batchSize/10))
	}
	p.begin()

	if messages, got := p.follow(), p.holder.Mirrors().All()[0].Count(); messages < count/10 || got != count {
		t.Errorf("%d messages have brought %d predictions", messages, got)
	}
}

// A mirror lacks the predictions that its owner is about to learn, whether it has begun before or after that.
func TestAMirrorDropsLessons(t *testing.T) {
	for _, beginsFirst := range []bool{true, false} {
		p := newPair(t)
		p.owner.label(p.owner.predict("due"))
		if beginsFirst {
			p.begin()
			p.follow()
		}

		p.owner.now = p.owner.now.Add(time.Hour)
		p.owner.predict("open")
		if before := p.owner.Revision(); len(p.owner.Due()) != 1 || p.owner.Revision() == before {
			t.Fatal("the lesson is not due, or needs no revision")
		}
		if !beginsFirst {
			p.begin()
		}
		p.follow()
		p.takeOver(true)
		p.holder.wantLessons("open=no")
	}
}

func TestAnIncompleteMirrorGivesNoDefault(t *testing.T) {
	p := newPair(t)
	p.begin()
	p.owner.label(p.owner.predict("click"))
	p.owner.predict("unknown")
	late := p.owner.predict("late click")
	p.follow()

	p.takeOver(false)
	p.holder.label(late)
	p.holder.wantLessons("click=yes", "late click=yes")
}

func TestABorrowedLabelEndsItsPrediction(t *testing.T) {
	p := newPair(t)
	p.begin()
	borrowed := p.owner.predict("borrowed")
	p.owner.predict("other")
	p.follow()

	p.holder.Replayed(borrowed)
	p.takeOver(true)
	p.holder.wantLessons("other=no")
}

func TestAFeedEnds(t *testing.T) {
	for name, end := range map[string]func(*machine){
		"by a clear": func(m *machine) { m.Clear() },
		"at its limit": func(m *machine) {
			for range 5 {
				m.Add(make([]byte, maxFeed/4), nil)
			}
		},
	} {
		p := newPair(t)
		p.begin()
		end(p.owner)
		if _, _, err := p.owner.NextChanges(); !errors.Is(err, ErrFeedEnded) || p.owner.feed.pending.size() > 0 {
			t.Errorf("%s: the feed returns %v", name, err)
		}
	}
}

func TestAClearRemovesMirrorsForGood(t *testing.T) {
	p := newPair(t)
	p.begin()
	p.owner.predict("cleared")
	p.follow()

	p.holder.Clear()
	p.holder.failPower()
	p.holder.must(p.holder.OpenMirrors())
	if left := p.holder.Mirrors().All(); len(left) > 0 {
		t.Errorf("%d mirrors remain", len(left))
	}
}

func TestMirrorsAreLimited(t *testing.T) {
	p := newPair(t)
	for _, name := range []string{"recorded", "failed", "latest"} {
		p.holder.must(p.holder.Mirrors().Begin("owner", name, "recorded"))
	}
	if all := p.holder.Mirrors().All(); len(all) != 2 || all[0].Name != "recorded" || all[1].Name != "latest" {
		t.Errorf("one owner has %d mirrors, or the wrong ones", len(all))
	}
	for _, name := range []string{"latest", "", "../x", "a-b"} {
		if err := p.holder.Mirrors().Begin("owner", name, ""); !errors.Is(err, errMirrorName) {
			t.Errorf("the name %q causes %v", name, err)
		}
	}

	// Empty mirrors give way to others.
	one := Changes{Time: p.holder.now.UnixNano(), Added: appendEntry(nil, Key{15: 1}, Entry{Data: []byte("x"), At: p.holder.now.UnixNano()})}
	for i := range maxMirrors {
		owner := fmt.Sprint(i)
		p.holder.must(errors.Join(p.holder.Mirrors().Begin(owner, "x", ""), p.holder.Mirrors().Follow(owner, "x", one)))
	}
	if err := p.holder.Mirrors().Begin("further", "x", ""); !errors.Is(err, errMirrorRoom) {
		t.Errorf("a further mirror causes %v", err)
	}
}

// A mirror keeps no more than it has received. Without a disk, it reports that it has kept something.
func FuzzChanges(f *testing.F) {
	f.Add(int64(0), appendEntry(nil, Key{15: 1}, Entry{Data: []byte("x")}), []byte{})
	f.Add(int64(1), appendEntry(nil, Key{15: 1}, labelEntry(Key{}, Entry{}, []byte("yes"))), bytes.Repeat([]byte{1}, 8))
	f.Add(int64(-1), []byte{0x95}, []byte{1})
	f.Fuzz(func(t *testing.T, sent int64, added, ended []byte) {
		now := time.Unix(1, 0)
		s := withDefault(t, "", &now, "")
		err := s.apply(Changes{sent, added, ended})
		if kept := s.Count() + s.late.labels.count(); kept > len(added) || kept > 0 && err == nil {
			t.Errorf("%d bytes have become %d entries: %v", len(added), kept, err)
		}
	})
}
