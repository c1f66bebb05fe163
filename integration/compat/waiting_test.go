package compat

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// takenFile has a call that the release has received before it stopped, and whose id is therefore used up.
const takenFile = "taken.json"

// The stored calls are labels and rewards for the ids that the release has given out. The results of
// label depend on the stored predictions.
func TestWaitingPredictions(t *testing.T) {
	eachFormat(t, "waiting", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			c := openState(t, engine, dir)
			var taken exchange
			readJSON(t, &taken, dir, takenFile)
			if got, err := taken.send(t.Context(), c); err == nil {
				t.Errorf("%s accepts an id twice, and returns %s", taken.Method, got)
			}
			expectRelearned(t, engine, c, dir)
		})
	})
}

// rangesFile has the rangeCheck of the release after the stored calls.
const rangesFile = "ranges.json"

// rangeCheck is what an evaluation says about the 90 % ranges.
type rangeCheck struct {
	Ranges float64 `json:"ranges"`
	Within float64 `json:"within_90"`
}

// checkedRanges asks a server by HTTP, which has the optional fields of a result.
func checkedRanges(t testing.TB, server *process) rangeCheck {
	t.Helper()
	_, body := request("GET", "http://"+server.addr+"/v1/get_evaluation")
	var evaluation struct{ Baselines rangeCheck }
	check(t, json.Unmarshal([]byte(body), &evaluation))
	return evaluation.Baselines
}

// A label is learned with the history that its row had when it was predicted, and checks the range of that time.
func TestHistoriesAndRangesOfPredictions(t *testing.T) {
	eachFormat(t, "predictions", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			files := []string{"-f", filepath.Join(dir, configFile), "--state", filepath.Join(dir, stateDir)}
			server := current(t).listen(t, "juba"+engine, porttest.Reserve(t, 1), files, "--timeout", 600).ready(t)
			expectAnswers(t, dial(t, server.addr), dir)

			var want rangeCheck
			readJSON(t, &want, dir, rangesFile)
			if got := checkedRanges(t, server); got != want {
				t.Errorf("the evaluation has %+v, want %+v", got, want)
			}
		})
	})
}
