package diagnosis

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/visor"
)

// What a command writes to a pipe does not depend on how long it waits. Its error says for what.
func TestWaitingIsSilentInAPipe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var pipe strings.Builder
		_, c := withModels(t, 0)
		err := Waiter{Coordinator: c, Progress: progress.TerminalOnly(&pipe), Warnings: &pipe}.Until(ctx, "not ready", func(bool) (string, error) { return "starting servers", nil })
		if pipe.Len() > 0 || err == nil || !strings.HasPrefix(err.Error(), "not ready: starting servers") {
			t.Errorf("it writes %q, and returns %v", &pipe, err)
		}
	})
}

func TestLoadNamesTheServerThatItWaitsFor(t *testing.T) {
	var o Observation
	o.Model.Source = &wanted.Source{Replace: true}
	o.children = make([]visor.Child, 1)
	o.children[0].ID = "127.0.0.2_9200"
	if what, lasting := o.obstacle(); what != "waiting for the server at 127.0.0.2:9200" || lasting {
		t.Errorf("with a server that starts: %q, %v", what, lasting)
	}

	o.children[0].State = visor.Failed
	o.children[0].Error = "damaged"
	if what, lasting := o.obstacle(); what != "the server 127.0.0.2_9200 does not start: damaged" || !lasting {
		t.Errorf("with a server that fails: %q, %v", what, lasting)
	}
}

// A long wait makes few requests, and still ends right after the change.
func TestWaitingUsesWatches(t *testing.T) {
	server := coord.Identity{Host: "10.0.0.1", Port: 9199}
	for name, change := range map[string]func(context.Context, coord.Coordinator) error{
		"record": func(ctx context.Context, c coord.Coordinator) error {
			return wanted.Update(ctx, c, func(r *wanted.Record) error {
				delete(r.Models, "m0")
				return nil
			})
		},
		"servers": func(ctx context.Context, c coord.Coordinator) error {
			return coord.CreateDirs(ctx, c, coord.ActivesPath("stat", "m0"), coord.ActivePath("stat", "m0", server))
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			fake, c := withModels(t, 1)
			ended := make(chan error, 1)
			go func() {
				w := Waiter{Coordinator: c, Progress: io.Discard, Warnings: io.Discard}
				ended <- w.Model(t.Context(), "m0", "m0", func(o Observation) error {
					if len(o.actives) > 0 {
						return ErrDeleted
					}
					return nil
				})
			}()

			time.Sleep(3*reportPeriod + time.Second)
			before := fake.Calls()
			time.Sleep(2 * time.Second)
			if n := fake.Calls() - before; n > 0 {
				t.Errorf("%s: %d requests without a change", name, n)
			}

			if err := change(t.Context(), c); err != nil {
				t.Fatal(err)
			}
			if !wait.Within(t.Context(), ended, awaitPeriod) {
				t.Errorf("%s: the change is not noticed", name)
			}
		})
	}
}
