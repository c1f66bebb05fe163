package learner_test

import (
	"bytes"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// A server whose model has outgrown its empty first checkpoint stops without copying it, says so, and
// starts again with everything. The test is not parallel, because it limits the memory of the process.
func TestNoMemoryForCheckpoint(t *testing.T) {
	need.Long(t)
	state := filepath.Join(t.TempDir(), "state")
	s := serve(t, "classifier", largeConfig, state, begin)
	s.learnWords(t, 0, 100)
	want := s.model(t)

	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // which empties pools
	runtime.ReadMemStats(&stats)
	limit := debug.SetMemoryLimit(int64(stats.HeapAlloc) + int64(len(want))/2)
	s.stop(t)
	debug.SetMemoryLimit(limit)

	checkpoints := goldentest.Glob(t, filepath.Join(state, "*.jubatus"))
	if len(checkpoints) != 1 || !strings.Contains(s.log.String(), "there is no memory for a copy of the model") {
		t.Errorf("the checkpoints are %q, and the log is\n%s", checkpoints, &s.log)
	}
	if !bytes.Equal(serve(t, "classifier", largeConfig, state, later).model(t), want) {
		t.Error("the model that was restored differs")
	}
}
