package proxy

import (
	"fmt"
	"testing"
)

func TestPickOwners(t *testing.T) {
	var (
		up, slow, down = ownerCandidate{}, ownerCandidate{serverCondition: suspect}, ownerCandidate{serverCondition: unreachable}
		done, failed   = ownerCandidate{executed: true}, ownerCandidate{failed: true}
	)
	for name, test := range map[string]struct {
		list []ownerCandidate
		one  bool
		want string // the chosen ones, and the skipped ones
	}{
		"both owners":                   {[]ownerCandidate{up, slow, up}, false, "[0 1] []"},
		"a stand-in":                    {[]ownerCandidate{down, up, up}, false, "[1 2] [0]"},
		"a stand-in after a refusal":    {[]ownerCandidate{done, failed, up}, false, "[2] [1]"},
		"a stand-in on another machine": {[]ownerCandidate{{machine: "a"}, down, {machine: "a"}, {machine: "b"}}, false, "[0 3] [1]"},
		"no other machine is left":      {[]ownerCandidate{{machine: "a"}, down, {machine: "a"}}, false, "[0 2] [1]"},
		"owners on one machine":         {[]ownerCandidate{{machine: "a"}, {machine: "a"}, {machine: "b"}}, false, "[0 1] []"},
		"a new owner":                   {[]ownerCandidate{up, done, done}, false, "[0] []"},
		"enough copies":                 {[]ownerCandidate{failed, done, done, up}, false, "[] [0]"},
		"one copy if there is no more":  {[]ownerCandidate{done, down}, false, "[] [1]"},
		"all seem to be down":           {[]ownerCandidate{down, down, down}, false, "[0 1] []"},
		"all have failed":               {[]ownerCandidate{failed, failed}, false, "[] [0 1]"},
		"a read avoids a slow owner":    {[]ownerCandidate{slow, up}, true, "[1] [0]"},
		"unless it is the last":         {[]ownerCandidate{slow, failed}, true, "[0] [1]"},
	} {
		if got := fmt.Sprint(pickOwners(test.list, 2, test.one)); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}
