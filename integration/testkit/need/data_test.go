package need

import (
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
)

// observed is a test that records how it ends.
type observed struct {
	testing.TB
	outcome string
}

func (o *observed) Name() string { return "TestWines" }
func (o *observed) Skip(...any)  { o.end("skipped") }
func (o *observed) Fatal(...any) { o.end("failed") }

func (o *observed) end(outcome string) {
	o.outcome = outcome
	runtime.Goexit()
}

func TestData(t *testing.T) {
	empty := t.TempDir()
	complete := t.TempDir()
	if err := os.WriteFile(filepath.Join(complete, "wines.csv"), nil, 0o600); err != nil {
		t.Fatal(err)
	}

	for _, test := range []struct{ name, all, folder, outcome, listed string }{
		{"present", "1", complete, filepath.Join(complete, "wines.csv"), ""},
		{"no folder in CI", "1", filepath.Join(empty, "data"), "skipped", "integration/testkit/need: TestWines needs wines.csv\n"},
		{"no file in CI", "1", empty, "failed", ""},
		{"no file in a plain run", "", empty, "skipped", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			list := filepath.Join(t.TempDir(), "skipped")
			t.Setenv("JUBATUS_TEST_SKIPPED", list)
			t.Setenv("JUBATUS_TEST_ALL", test.all)
			t.Setenv("JUBATUS_TEST_DATA", test.folder)

			got := &observed{TB: t}
			var running sync.WaitGroup
			running.Go(func() { got.outcome = Data(got, "wines.csv") })
			running.Wait()

			listed, _ := os.ReadFile(list) // there is no file unless a test is listed
			if got.outcome != test.outcome || string(listed) != test.listed {
				t.Errorf("got %q and the list %q, want %q and %q", got.outcome, listed, test.outcome, test.listed)
			}
		})
	}
}
