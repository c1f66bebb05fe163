package compat

// A journal has examples, not weights. The classifier and regression "adaptive" of edition 3 learn
// them differently than release 1.4.0 did, so its answers cannot be expected after a replay or
// further training. The counts must still be the release's, and the answers about as good.

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// errorsFile has the release's errors after the stored calls, by region. That of tableRow has the empty key.
const errorsFile = "errors.json"

// edition3Errors replaces errorsFile for the fixtures in testdata/edition3, which lack it.
// They are the errors of release 1.4.0.
var edition3Errors = map[string]float64{
	"classifier/adaptive":          0.413,
	"classifier/adaptive_a":        0.383,
	"classifier/adaptive_b":        0.383,
	"classifier/adaptive_linear":   0.526,
	"classifier/adaptive_linear_a": 0.557,
	"classifier/adaptive_linear_b": 0.557,
	"regression/adaptive":          0.824,
	"regression/adaptive_a":        0.784,
	"regression/adaptive_b":        0.832,
	"regression/adaptive_linear":   1.377,
	"regression/adaptive_linear_a": 1.406,
	"regression/adaptive_linear_b": 1.448,
}

// learnsDifferently reports whether a configuration learns other weights than in release 1.4.0.
func learnsDifferently(t testing.TB, engine, config string) bool {
	t.Helper()
	var c struct {
		Edition int
		Method  string
	}
	check(t, json.Unmarshal([]byte(config), &c))
	return c.Edition == 3 && c.Method == "adaptive" && (engine == "classifier" || engine == "regression")
}

// replacesWords reports whether update_row replaces the words of a key, which it kept up to release 1.9.0.
func replacesWords(t testing.TB, engine, config string) bool {
	t.Helper()
	var c struct {
		Edition int
		Method  string
	}
	check(t, json.Unmarshal([]byte(config), &c))
	return engine == "recommender" && c.Edition >= 2 && (c.Method == "cosine" || c.Method == "euclid")
}

// expectRelearned is expectAnswers for a model that has replayed a journal.
func expectRelearned(t testing.TB, engine string, c caller, dir string) {
	t.Helper()
	config := call[string](t, c, "get_config", "")
	if replacesWords(t, engine, config) {
		updated := false
		expectResults(t, c, readCalls(t, dir), func(method string) bool {
			updated = updated || method == "update_row"
			dependsOnWords := strings.HasPrefix(method, "similar_") || strings.HasPrefix(method, "complete_") ||
				strings.HasPrefix(method, "calc_") || method == "decode_row"
			return !updated || !dependsOnWords
		})
		return
	}
	if !learnsDifferently(t, engine, config) {
		expectAnswers(t, c, dir)
		return
	}
	expectResults(t, c, readCalls(t, dir), func(method string) bool {
		return !slices.Contains([]string{"classify", "estimate", "explain", "get_evaluation", "get_example"}, method)
	})
	for name, was := range releaseErrors(t, engine, dir) {
		// The second term is for errors near 0.
		limit := 1.15*was + learnedError[engine]/5
		got := model{c, engine, ""}.rmse(t, tableNamed(name))
		t.Logf("the error for %q is %.3f, and was %.3f", name, got, was)
		if !(got <= limit) {
			t.Errorf("the error for %q is %.3f, want at most %.3f", name, got, limit)
		}
	}
}

func releaseErrors(t testing.TB, engine, dir string) (errors map[string]float64) {
	t.Helper()
	if strings.Contains(t.Name(), "/edition3/") {
		return map[string]float64{"": edition3Errors[engine+"/"+filepath.Base(dir)]}
	}
	readJSON(t, &errors, dir, errorsFile)
	return errors
}

// tableNamed returns the table of a key in errorsFile.
func tableNamed(name string) rows {
	if name == "" {
		return tableRow
	}
	return region(name)
}

// A server that was stopped has nothing to replay, so it has the release's answers.
func TestCheckpoints(t *testing.T) {
	eachFormat(t, "checkpoints", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			expectAnswers(t, openState(t, engine, dir), dir)
		})
	})
}

// One region is in the checkpoint, one in a long call of train, and one in calls of label.
func TestJournaledRegions(t *testing.T) {
	eachFormat(t, "journals", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			expectRelearned(t, engine, openState(t, engine, dir), dir)
		})
	})
}

// The server has learned one region before a MIX and one after it. The MIX has brought a third.
func TestMixedRegions(t *testing.T) {
	eachFormat(t, "mixed", func(t *testing.T, dir string) {
		p := current(t)
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			expectRelearned(t, engine, openModel(t, engine, p.replay(t, dir)), dir)
		})
	})
}
