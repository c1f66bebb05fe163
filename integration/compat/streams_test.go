package compat

// This file opens what models store to learn from streams: kept examples, trends and positions in topics.

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

func lastCheckpoint(t testing.TB, dir string) string {
	return slices.Max(glob(t, dir, stateDir, "checkpoint-*.jubatus"))
}

// expectKeptExamples finds the examples in a checkpoint by the values of their ignored column.
func expectKeptExamples(t testing.TB, checkpoint string) {
	t.Helper()
	state := strings.TrimSuffix(checkpoint, ".jubatus") + ".state"
	notes := regexp.MustCompile(`kept example \d{3}`).FindAllString(string(readFile(t, state)), -1)
	slices.Sort(notes)
	if got := len(slices.Compact(notes)); got != regionRows {
		t.Errorf("%s has %d kept examples, want %d", checkpoint, got, regionRows)
	}
}

// No method returns the kept examples, but a server that has read them writes them to its next checkpoint.
func TestKeptExamples(t *testing.T) {
	eachFormat(t, "kept", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			stored := lastCheckpoint(t, dir)
			t.Run("server", func(t *testing.T) {
				model{openState(t, engine, dir), engine, ""}.train(t, tableRow, 1)
			})

			written := lastCheckpoint(t, dir)
			if written == stored {
				t.Fatal("the server has written no checkpoint")
			}
			expectKeptExamples(t, written)
		})
	})
}

func TestTrends(t *testing.T) {
	eachFormat(t, "trends", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			expectAnswers(t, openModel(t, engine, filepath.Join(dir, modelFile)), dir)
			expectAnswers(t, openState(t, engine, dir), dir)
		})
	})
}

// In a state directory, one position is in the checkpoint, and the other only in the journal.
const (
	checkpointedSource = "views/AAECAwQFBgcICQoLDA0ODw/0"
	journaledSource    = "views/AAECAwQFBgcICQoLDA0ODw/1"
)

var storedPositions = positions.Map{
	checkpointedSource: {Offset: 5_000_000_000},
	journaledSource:    {Generation: 2, Offset: 70, Since: "2h"},
}

func positionsOf(t testing.TB, c caller) positions.Map {
	t.Helper()
	answer, err := c.Call(t.Context(), positions.Get.Name, mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), ""))
	check(t, err)
	state, err := positions.ReadState(answer)
	check(t, err)
	return state.Positions
}

func expectPositions(t testing.TB, c caller) {
	t.Helper()
	if got := positionsOf(t, c); !maps.Equal(got, storedPositions) {
		t.Errorf("the positions are %v, want %v", got, storedPositions)
	}
}

func TestPositions(t *testing.T) {
	eachFormat(t, "positions", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			expectPositions(t, openModel(t, engine, filepath.Join(dir, modelFile)))
			expectPositions(t, openState(t, engine, dir))
		})
	})
}

// The fixture of notes has these for checkpointedSource.
var (
	storedBookmark = positions.Bookmark{Offset: 299, Time: 1_780_000_000_000, Checksum: 0xfeedf00d, Group: 0xc0ffee}
	storedGap      = positions.Gap{From: 200, To: 300} // which a rollback has skipped
)

const clearedOffset = 100

func expectNotes(t testing.TB, c caller) {
	t.Helper()
	stored := positionsOf(t, c)
	if got, _ := stored.Bookmark(checkpointedSource); got != storedBookmark {
		t.Errorf("the last record is %v, want %v", got, storedBookmark)
	}
	if got := stored.Cleared(checkpointedSource); got != clearedOffset {
		t.Errorf("the model was cleared at %d, want %d", got, clearedOffset)
	}

	rolledBack := positions.RolledBack(positions.Map{}, stored, false)
	for _, m := range []positions.Map{stored, rolledBack} {
		if got := m.Gaps(checkpointedSource, positions.Position{}); !slices.Equal(got, positions.Gaps{storedGap}) {
			t.Errorf("%v has the gaps %v, want %v", m, got, storedGap)
		}
	}
}

func TestNotesOnTopics(t *testing.T) {
	eachFormat(t, "notes", func(t *testing.T, dir string) {
		expectNotes(t, openModel(t, "classifier", filepath.Join(dir, modelFile)))
		expectNotes(t, openState(t, "classifier", dir))
	})
}

// The fixture "epochs" has this leader epoch for checkpointedSource.
const storedLeaderEpoch = 7

func expectLeaderEpoch(t testing.TB, c caller) {
	t.Helper()
	if got, _ := positionsOf(t, c).LeaderEpoch(checkpointedSource); got != storedLeaderEpoch {
		t.Errorf("the leader epoch is %d, want %d", got, storedLeaderEpoch)
	}
}

// Without the epoch, a consumer would not notice that a broker has lost the end of its log.
func TestLeaderEpochs(t *testing.T) {
	eachFormat(t, "epochs", func(t *testing.T, dir string) {
		expectLeaderEpoch(t, openModel(t, "classifier", filepath.Join(dir, modelFile)))
		expectLeaderEpoch(t, openState(t, "classifier", dir))
	})
}
