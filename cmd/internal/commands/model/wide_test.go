package model

import (
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// widen pads a configuration, so that two of them exceed a request of etcd.
func widen(config string) string { return config + strings.Repeat(" ", 800_000) }

// hasConfig demands that main has a configuration, and that the change has left no other one.
func (s *schedule) hasConfig(want string) {
	s.t.Helper()
	time.Sleep(2 * time.Second)
	if got := s.desired().config; got != want {
		s.t.Errorf("the configuration has %d bytes instead of %d: %.100s", len(got), len(want), got)
	}
	left := slices.ContainsFunc(s.service.Tree(), func(path string) bool { return strings.Contains(path, "/model_configs/") })
	if r, _ := s.pair(); left || r.Version > 2 {
		s.t.Errorf("the record has version %d, and configurations are left: %v", r.Version, left)
	}
}

func TestWideUpdates(t *testing.T) {
	need.Extra(t)
	need.Sequential(t)
	withModel(t, "classifier", []string{"--servers", "1"}, func(s *schedule, l *ledgertest.Ledger) {
		weighted := func(weight string) string { return widen(strings.Replace(s.engine.Config, "1.0", weight, 1)) }
		s.update(l, 2)
		s.says("new configuration", "update", "main", "--config", s.file(weighted("2.0")), "--yes")
		s.says("new configuration", "update", "main", "--config", s.file(weighted("3.0")), "--yes")
		s.hasConfig(weighted("3.0"))

		s.refuses("returned to its earlier configuration", "update", "main", "--config", s.file(weighted(unstartable)), "--yes")
		s.hasConfig(weighted("3.0"))
	})
}

// Release 1.7.0 restores a backup by writing a record of any size, which it cannot change afterwards.
func TestRecordBeyondTheLimit(t *testing.T) {
	need.Extra(t)
	need.Sequential(t)
	withModel(t, "classifier", []string{"--servers", "1"}, func(s *schedule, l *ledgertest.Ledger) {
		s.says("answers", "create", "copy", "--type", "classifier", "--servers", "1", "--config", s.file(s.engine.Config))
		s.update(l, 2)
		archive := filepath.Join(s.root, "backup")
		s.check(s.save(s.ctx, "main", archive))
		s.update(l, 2)

		file, err := os.Open(archive)
		s.check(err)
		defer file.Close()
		source := wanted.Source{File: rand.Text(), Machine: s.hosts[0].name}
		s.check(s.hosts[0].files().Add(source.File, file))
		config := widen(s.engine.Config)
		s.service.Snapshot(func(path string, n *coord.Node) {
			if r, _ := wanted.Parse(n.Data); path == wanted.Path {
				r.Restore(map[string]string{"main": config}, source)
				other := r.Models["copy"]
				other.NextConfig = config + " "
				r.Models["copy"] = other
				n.Data = r.Text()
				n.Version++ // as after any write, so that a pending one fails
			}
		})()

		r, _ := s.pair()
		ctx, cancel := context.WithTimeout(s.ctx, time.Minute)
		defer cancel()
		for _, name := range []string{"main", "copy"} {
			s.check(s.waiter().Model(ctx, name, r.Models[name].ID, nil))
		}
		s.has(l, 2)
		s.hasConfig(config)
	})
}
