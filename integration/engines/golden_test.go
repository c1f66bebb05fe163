package engines

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/race"
)

// Every recorded conversation has the original's results over the network.
func TestGolden(t *testing.T) {
	t.Parallel()
	// The engines' own tests always replay all recordings, without starting a process for each.
	onlyDefaults := race.Enabled || !need.Thorough()

	for _, path := range goldentest.Glob(t, harness.GoldenDir+"/*-*.json") {
		if strings.HasPrefix(filepath.Base(path), "vectors-") {
			continue // not conversations
		}
		recorded := goldentest.Read(t, path)
		if onlyDefaults && !strings.HasSuffix(recorded.Name, "-default") {
			continue
		}
		recorded.Calls = recorded.Comparable()
		t.Run(recorded.Name, func(t *testing.T) {
			t.Parallel()
			s := harness.Serve(t, "juba"+recorded.Engine, string(recorded.Config))
			goldentest.Replay(t, recorded.Calls, harness.GoldenCaller(t.Context(), s.Dial(t), ""), goldentest.Options{Tolerance: harness.GoldenTolerance})
			s.Stop(t)
		})
	}
}

// Every model saved by the original can be loaded and gives the same results.
func TestGoldenModels(t *testing.T) {
	t.Parallel()
	for _, path := range goldentest.Glob(t, harness.GoldenDir+"/models/*.model.json") {
		recorded := goldentest.ReadModel(t, path)
		t.Run(recorded.Name, func(t *testing.T) {
			t.Parallel()
			s := harness.Serve(t, "juba"+recorded.Engine, string(recorded.ConfigText))
			text, err := os.ReadFile(recorded.File)
			if err != nil {
				t.Fatal(err)
			}
			name := strings.ReplaceAll(s.Addr, ":", "_") + "_" + recorded.Engine + "_golden.jubatus"
			if err := os.WriteFile(filepath.Join(s.ModelDir, name), text, 0o600); err != nil {
				t.Fatal(err)
			}
			c := s.Dial(t)
			if _, err := c.CallArgs(t.Context(), "load", "", "golden"); err != nil {
				t.Fatal(err)
			}
			goldentest.Replay(t, recorded.AskedAfterLoad, harness.GoldenCaller(t.Context(), c, ""), goldentest.Options{Tolerance: harness.GoldenTolerance})
			s.Stop(t)
		})
		if race.Enabled {
			continue
		}
		t.Run(recorded.Name+"/model_file", func(t *testing.T) {
			t.Parallel()
			file, err := filepath.Abs(recorded.File)
			if err != nil {
				t.Fatal(err)
			}
			s := harness.Serve(t, "juba"+recorded.Engine, string(recorded.ConfigText), "-m", file)
			goldentest.Replay(t, recorded.AskedAfterLoad, harness.GoldenCaller(t.Context(), s.Dial(t), ""), goldentest.Options{Tolerance: harness.GoldenTolerance})
			s.Stop(t)
		})
	}
}
