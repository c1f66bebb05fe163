package compat

import (
	"encoding/binary"
	"hash/crc32"
	"path/filepath"
	"testing"
	"time"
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

// redateWaiting gives the waiting predictions of a state directory the present time, so that they have not
// expired. docs/internals/formats.md describes the records.
func redateWaiting(t testing.TB, state string) {
	t.Helper()
	const checksumAt, secretAt, timeAt, lengthsAt, headSize = 1, 5, 13, 21, 29
	le := binary.LittleEndian
	for _, path := range glob(t, state, "waiting", "*") {
		content := readFile(t, path)
		for rest := content[len("jubawait\x01"):]; len(rest) > 0; {
			size := headSize + le.Uint32(rest[lengthsAt:]) + le.Uint32(rest[lengthsAt+4:])
			le.PutUint64(rest[timeAt:], uint64(time.Now().UnixNano()))
			le.PutUint32(rest[checksumAt:], crc32.Checksum(rest[secretAt:size], crc32.MakeTable(crc32.Castagnoli)))
			rest = rest[size:]
		}
		writeFile(t, content, path)
	}
}
