package mix

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b sharingDelayTracker
		round := func() { b.noteDiffSent(); b.noteShared() }
		again := func() { round(); b.noteUpdate() }
		for _, step := range []struct {
			name                  string
			do                    func()
			sleep, age, sustained time.Duration // in seconds
		}{
			{"no update", round, 5, 0, 0},
			{"an update", b.noteUpdate, 2, 2, 0},
			{"another one", b.noteUpdate, 1, 3, 0},
			{"a round that fails", b.noteDiffSent, 1, 4, 0},
			{"an update after it", b.noteUpdate, 1, 5, 0},
			{"the next round begins", b.noteDiffSent, 1, 6, 0},
			{"an update during it", b.noteUpdate, 20, 26, 0},
			{"it ends", b.noteShared, 1, 21, 0},
			{"the second late round", again, 12, 12, 0},
			{"the third", again, 1, 1, 12},
			{"a stall", func() {}, 29, 30, 12},
			{"all is shared", round, 10, 0, 12},
			{"learning has stopped", round, 1, 0, 0},
			{"and begins again", b.noteUpdate, 1, 1, 0},
			{"a quick round", again, 1, 1, 1},
			{"the model is cleared", b.clear, 1, 0, 1},
		} {
			step.do()
			time.Sleep(step.sleep * time.Second)
			if age, sustained := b.currentAndSustainedDelay(); age != step.age*time.Second || sustained != step.sustained*time.Second {
				t.Errorf("%s: %v and %v, want %d s and %d s", step.name, age, sustained, step.age, step.sustained)
			}
		}
	})
}
