package compat

import (
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"path/filepath"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// takenFile has a call that the release has received before it stopped, and whose id is therefore used up.
const takenFile = "taken.json"

// The stored calls are labels and rewards for the ids that the release has given out. The results of
// label depend on the stored predictions.
func TestWaitingPredictions(t *testing.T) {
	eachFormat(t, "waiting", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			redateWaiting(t, filepath.Join(dir, stateDir))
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
			redateWaiting(t, filepath.Join(dir, stateDir))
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

// redateWaiting gives the waiting predictions of a state directory the present time, so that they have not
// expired.
func redateWaiting(t testing.TB, state string) {
	t.Helper()
	redateRecords(t, glob(t, state, "waiting", "*"), time.Now())
}

// redateRecords sets the time of all records in files of waiting predictions, which docs/internals/formats.md describes.
func redateRecords(t testing.TB, paths []string, when time.Time) {
	t.Helper()
	const checksumAt, secretAt, timeAt, lengthsAt, headSize = 1, 5, 13, 21, 29
	le := binary.LittleEndian
	for _, path := range paths {
		content := readFile(t, path)
		for rest := content[len("jubawait\x01"):]; len(rest) > 0; {
			size := headSize + le.Uint32(rest[lengthsAt:]) + le.Uint32(rest[lengthsAt+4:])
			le.PutUint64(rest[timeAt:], uint64(when.UnixNano()))
			le.PutUint32(rest[checksumAt:], crc32.Checksum(rest[secretAt:size], crc32.MakeTable(crc32.Castagnoli)))
			rest = rest[size:]
		}
		writeFile(t, content, path)
	}
}
