package compat

// This file opens the models that formats 7 to 10 have added or changed.

import (
	"path/filepath"
	"testing"
)

// statusFile has some fields of the result of get_status.
const statusFile = "status.json"

// A program that ignored the notation of a column would read its dates as texts.
func TestNotations(t *testing.T) { eachFormat(t, "notations", expectStatesAndFiles) }

// The same holds for months and quarters.
func TestPeriods(t *testing.T) { eachFormat(t, "periods", expectStatesAndFiles) }

// The detector has more than 10,000 series, and its journal adds more than its limit of that time allowed. A replay
// keeps the same ones only with the history of the index, and with the limit in the journal.
func TestManySeries(t *testing.T) { eachFormat(t, "series", expectStatesAndFiles) }

// A model from before release 1.6.0 keeps its kind of scores after a later release has stored it.
func TestLegacyModels(t *testing.T) { eachFormat(t, "legacy", expectStatesAndFiles) }

func TestNgrams(t *testing.T) { eachFormat(t, "ngrams", expectStatesAndFiles) }

// After a clear, a replay applies the declarations in the journal instead of those of the server's configuration.
func TestDeclarationsAfterClear(t *testing.T) { eachFormat(t, "cleared", expectStatesAndFiles) }

// Without its declarations, a model would read durations as words, and omitted zeros as missing values.
func TestNumerals(t *testing.T) { eachFormat(t, "numerals", expectStatesAndFiles) }

// A key with a $ keeps the kind of its features, and a replayed update_row replaces the words of a key.
func TestWordsOfRows(t *testing.T) { eachFormat(t, "words", expectStatesAndFiles) }

func TestHistoriesOfIDs(t *testing.T) { eachFormat(t, "histories", expectStatesAndFiles) }

// Thresholds and quantiles follow from the recent answers in the checkpoint and in the journal.
func TestRecentAnswers(t *testing.T) { eachFormat(t, "calibrated", expectStatesAndFiles) }

// Hidden dates stay hidden, and a replay hides those that the checkpoint only suspects.
func TestDelaysOfLabels(t *testing.T) { eachFormat(t, "delays", expectStatesAndFiles) }

// expectStatesAndFiles opens the state directory and the model file of each case.
func expectStatesAndFiles(t *testing.T, dir string) {
	eachCase(t, dir, func(t *testing.T, engine, dir string) {
		saved := filepath.Join(dir, savedDir)
		var want map[string]string
		readJSON(t, &want, dir, statusFile)

		for folder, c := range map[string]caller{
			dir:   openState(t, engine, dir),
			saved: openModel(t, engine, filepath.Join(saved, modelFile)),
		} {
			status := modelStatus(t, c)
			for key, value := range want {
				if status[key] != value {
					t.Errorf("in the status of %s, %s is %q, want %q", folder, key, status[key], value)
				}
			}
			expectAnswers(t, c, folder)
		}
	})
}

// modelStatus returns the fields of a server's status that only depend on its model. Missing ones are empty.
func modelStatus(t testing.TB, c caller) map[string]string {
	t.Helper()
	fields := map[string]string{}
	for _, status := range call[map[string]map[string]string](t, c, "get_status", "") {
		for _, key := range []string{"num_series", "legacy_model", "hidden_dates"} {
			fields[key] = status[key]
		}
	}
	return fields
}
