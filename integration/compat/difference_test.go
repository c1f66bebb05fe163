package compat

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/jubatus/jubatus-go/integration/testkit/rounding"
)

// difference compares a recorded result with a present one.
func difference(t testing.TB, want, got json.RawMessage) string {
	t.Helper()
	return differenceOn(t, rounding.Fused, want, got)
}

var (
	// The recorded results come from processors that do not fuse operations.
	unfusedRounding = cmpopts.EquateApprox(1e-6, 1e-9)
	// A sum of float32 keeps the rounding error of its terms, even if they nearly cancel.
	fusedRounding = cmpopts.EquateApprox(1e-6, 1e-5)
)

// differenceOn is difference on a processor that fuses multiplications and additions, or on one that does not.
func differenceOn(t testing.TB, fused bool, want, got json.RawMessage) string {
	t.Helper()
	if string(want) == string(got) {
		return ""
	}
	var a, b any
	check(t, json.Unmarshal(want, &a))
	check(t, json.Unmarshal(got, &b))

	if !fused {
		return cmp.Diff(a, b, unfusedRounding)
	}
	if sameButForTies(a, b) {
		return ""
	}
	return cmp.Diff(a, b, fusedRounding)
}

// sameButForTies reports whether two results are rankings that differ only in the order and the choice of tied rows.
func sameButForTies(want, got any) bool {
	wantScores, wantByID := ranking(want)
	gotScores, gotByID := ranking(got)
	if wantScores == nil || !cmp.Equal(wantScores, gotScores, fusedRounding) {
		return false
	}

	// A row can only be missing if it is tied with the last one.
	last := wantScores[len(wantScores)-1]
	for id, score := range wantByID {
		present, ok := gotByID[id]
		if !ok {
			present = last
		}
		if !cmp.Equal(score, present, fusedRounding) {
			return false
		}
	}
	return true
}

// ranking returns the scores in a list of distinct ids with scores, in order and by id. It returns nil for any other result.
func ranking(result any) (scores []float64, byID map[string]float64) {
	rows, _ := result.([]any)
	byID = map[string]float64{}
	for _, row := range rows {
		pair, _ := row.([]any)
		if len(pair) != 2 {
			return nil, nil
		}

		id, isID := pair[0].(string)
		score, isScore := pair[1].(float64)
		if _, repeated := byID[id]; !isID || !isScore || repeated {
			return nil, nil
		}
		scores = append(scores, score)
		byID[id] = score
	}
	return scores, byID
}

func TestDifference(t *testing.T) {
	const want = `[["a",0.5],["b",0.5],["c",0.001],["d",0]]`
	for got, equalIfFused := range map[string]bool{
		`[["a",0.5],["b",0.5],["c",0.001000003],["d",0]]`: true,
		`[["b",0.5],["a",0.5],["c",0.001],["d",0]]`:       true,
		`[["a",0.5],["b",0.5],["c",0.001],["e",1e-16]]`:   true,
		`[["a",0.5],["b",0.5],["c",0.0011],["d",0]]`:      false,
		`[["a",0.5],["c",0.5],["b",0.001],["d",0]]`:       false,
		`[["a",0.5],["e",0.5],["c",0.001],["d",0]]`:       false,
		`[["a",0.5],["b",0.5],["c",0.001],["c",0]]`:       false,
		`[["a",0.5],["b",0.5],["c",0.001]]`:               false,
	} {
		if differenceOn(t, false, []byte(want), []byte(got)) == "" {
			t.Errorf("%s is accepted without fused operations", got)
		}
		if diff := differenceOn(t, true, []byte(want), []byte(got)); (diff == "") != equalIfFused {
			t.Errorf("%s differs by %q with fused operations", got, diff)
		}
	}
}
