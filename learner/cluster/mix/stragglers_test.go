package mix

import (
	"slices"
	"testing"
)

func TestRetriesForAStragglerEnd(t *testing.T) {
	var got []uint
	for answers := range uint(100_000) {
		if isRetryDueAfterPings(answers) {
			got = append(got, answers)
		}
	}
	if want := []uint{1, 2, 4, 8, 16, 32, 64, 128}; !slices.Equal(got, want) {
		t.Errorf("rounds follow after %v answers, want %v", got, want)
	}
}
