package demo

import (
	"fmt"
	"strings"
	"testing"
)

func TestCompare(t *testing.T) {
	for want, counts := range map[string]map[string]uint64{
		"<nil>":            {"a": 1, "b": 1, "unacknowledged": 1},
		"1 are lost and 0": {"a": 1, "unacknowledged": 1},
		"1 are lost and 1": {"a": 2},
		"0 are lost and 1": {"a": 1, "b": 2},
	} {
		if err := compare([]string{"a", "b"}, counts); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v: %v, want %q", counts, err, want)
		}
	}
}
