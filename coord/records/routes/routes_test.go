package routes

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

type slowService struct {
	coord.Coordinator
	latency time.Duration
}

func (s slowService) Children(ctx context.Context, path string) ([]string, error) {
	if !wait.Sleep(ctx, s.latency) {
		return nil, ctx.Err()
	}
	return s.Coordinator.Children(ctx, path)
}

func TestReadOutlastsASlowServiceButNotASilentOne(t *testing.T) {
	for latency, answers := range map[time.Duration]bool{time.Second: true, time.Hour: false} {
		synctest.Test(t, func(t *testing.T) {
			c := slowService{coordtest.NewFake().Open(), latency}
			defer c.Close()
			if err := coord.CreateDirs(t.Context(), c, "/jubatus", "/jubatus/config", coord.ConfigTypePath("stat"), coord.ConfigPath("stat", "mail")); err != nil {
				t.Fatal(err)
			}
			view := coord.NewView(c, slog.New(slog.DiscardHandler))
			defer view.Close()
			table, began := &Table{View: view, Coordinator: c}, time.Now()
			err := table.read(t.Context(), true, false)
			if model, _ := table.Models.Find([]byte("mail")); (err == nil) != answers || (model != nil) != answers {
				t.Errorf("latency %v: found %v: %v", latency, model, err)
			}
			if took := time.Since(began); !answers && took != readLimit {
				t.Errorf("gave up after %v, want %v", took, readLimit)
			}
		})
	}
}

// A rollback to another configuration leaves a model without one for a moment.
func TestWantedModelExistsWithoutItsConfiguration(t *testing.T) {
	c := coordtest.NewFake().Open()
	defer c.Close()
	err := wanted.Update(t.Context(), c, func(r *wanted.Record) error {
		r.Models["mail"] = wanted.Model{Type: "classifier", Servers: 1}
		r.Models["gone"] = wanted.Model{Type: "classifier", Servers: 1, Deleted: true}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	view := coord.NewView(c, slog.New(slog.DiscardHandler))
	defer view.Close()
	table := &Table{View: view, Coordinator: c}
	if err := table.read(t.Context(), true, false); err != nil {
		t.Fatal(err)
	}
	if _, err := table.Models.Find([]byte("mail")); err != nil {
		t.Error(err)
	}
	if _, err := table.Models.Find([]byte("gone")); !errors.Is(err, outcome.NoModel) {
		t.Errorf("a deleted model: %v", err)
	}
}

func TestRoutesStayCurrentWhileTheDiskHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, log := coordtest.NewFake().Open(), slog.New(slog.DiscardHandler)
		defer c.Close()
		view := coord.NewView(c, log)
		defer view.Close()
		table := &Table{View: view, Coordinator: c, File: filepath.Join(t.TempDir(), "routes"), Log: log}
		resume := disktest.Hang(table.File)
		stop := wait.Go(t.Context(), func(ctx context.Context) { table.Run(ctx, nil, func([]activity.Cluster) {}) })

		for _, name := range []string{"first", "second", "third"} {
			err := coord.CreateDirs(t.Context(), c, "/jubatus", "/jubatus/config", coord.ConfigTypePath("stat"), coord.ConfigPath("stat", name))
			time.Sleep(period)
			if _, missing := table.Models.Find([]byte(name)); err != nil || missing != nil {
				t.Error(err, missing)
			}
		}

		resume()
		stop()
		if text, err := os.ReadFile(table.File); !strings.Contains(string(text), "third") {
			t.Errorf("the file has %s, %v", text, err)
		}
	})
}
