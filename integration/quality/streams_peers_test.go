package quality

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// peersFile has the last output of streams.py for each stream.
const peersFile = "testdata/stream_peers.json"

var peerNames = []string{"Vowpal Wabbit", "LightGBM", "River"}

// peerErrors has the errors of each peer with prompt and with late labels.
type peerErrors map[string][]float64

// streamPeers returns the peers' errors by stream. They are measured if JUBATUS_RIVER_PYTHON is set,
// and otherwise read from peersFile.
func streamPeers(t *testing.T) map[string]peerErrors {
	all := map[string]peerErrors{}
	python := os.Getenv("JUBATUS_RIVER_PYTHON")
	if python == "" {
		t.Logf("the peers' errors are from %s: to measure them, set JUBATUS_RIVER_PYTHON as docs/quality.md describes", peersFile)
		text, err := os.ReadFile(peersFile)
		must(t, err)
		must(t, json.Unmarshal(text, &all))
		return all
	}
	for _, s := range onlineStreams {
		all[s.name] = s.measurePeers(t, python)
	}
	if *updateStreams {
		text, err := json.MarshalIndent(all, "", "  ")
		must(t, err)
		must(t, os.WriteFile(peersFile, append(text, '\n'), 0o644))
	}
	return all
}

func (s *stream) measurePeers(t *testing.T, python string) (errors peerErrors) {
	cmd := exec.CommandContext(t.Context(), python, "streams.py", need.Data(t, s.file()),
		"--warmup", fmt.Sprint(warmup), "--delay", fmt.Sprint(lateBy), "--floor", fmt.Sprint(floorProbability))
	if s.regression {
		cmd.Args = append(cmd.Args, "--regression")
	}
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	must(t, err)
	must(t, json.Unmarshal(out, &errors))
	return errors
}
