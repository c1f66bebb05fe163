package history

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/activity"
)

func TestOnlyTheNewVersionIsSpreading(t *testing.T) {
	entries := []versions.Entry{{Version: activity.Version{Number: 1}}, {Version: activity.Version{Number: 2}}}
	var h history
	h.spreading.Store(2)

	for listed, want := range []bool{false, false, true} {
		if got := h.spreadsLast(entries[:listed]); got != want {
			t.Errorf("with %d listed versions: %v, want %v", listed, got, want)
		}
	}
}

func TestWorkerRestsWhileOtherModelsChange(t *testing.T) {
	w := &worker{rest: time.Now().Add(time.Hour)}
	for _, step := range []struct {
		last uint64
		want bool
	}{{1, true}, {1, false}, {2, true}, {2, false}} {
		var m Model
		m.Versions.Last = step.last
		if got := w.begin(new(wanted.Record), m); got != step.want {
			t.Errorf("with version %d, begin is %v", step.last, got)
		}
		w.busy.Store(false)
	}
}

// After a restore, all models are due at once. The steps that give each its lineage and its first version wait for their turn.
func TestRegularStepsTakeTurns(t *testing.T) {
	for step, untraced := range map[string]bool{"lineage": true, "first version": false} {
		synctest.Test(t, func(t *testing.T) {
			service := coordtest.NewFake()
			c := service.Open()
			defer c.Close()

			a := &Agent{Machine: "a", Store: versions.Store(t.TempDir()), Log: slog.New(slog.DiscardHandler)}
			m := Model{connected: []wanted.Machine{{Name: "a"}}, Model: wanted.Model{
				Servers: 1, Machines: map[string]int{"a": 1},
				Versions: wanted.Versions{ID: "history", Policy: versions.Default},
				Lineage:  versions.Lineage{{Cause: versions.Restore, Model: "model"}},
			}}
			var w worker
			w.untraced.Store(untraced)

			a.turns.held.Lock() // by the step of another model
			go a.work(t.Context(), c, &w, m)
			synctest.Wait()
			if n := service.Calls(); n > 0 {
				t.Errorf("%s: %d calls of the coordination service precede the turn", step, n)
			}

			a.turns.held.Unlock()
			synctest.Wait()
			if service.Calls() == 0 {
				t.Errorf("%s: the step does not follow", step)
			}
		})
	}
}

// The caller of such a method waits until the machine reports that its disk hangs.
func TestWritingBeginsAProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c coord.Coordinator = coordtest.NewFake().Open()
		defer c.Close()
		a := &Agent{Probes: make(wanted.DiskProbes)}
		a.coordinator.Store(&c)

		var probed atomic.Bool
		go func() {
			select {
			case <-a.Probes:
				probed.Store(true)
			case <-t.Context().Done():
			}
		}()
		synctest.Wait()

		write := writing(a, func(context.Context, coord.Coordinator, versions.Request) (bool, error) {
			synctest.Wait()
			return probed.Load(), nil
		})
		if began, err := write(t.Context(), versions.Request{}); !began || err != nil {
			t.Errorf("a probe has begun before the write: %t, %v", began, err)
		}
	})
}
