package proxy

import (
	"fmt"
	"testing"
)

func TestPickOwners(t *testing.T) {
	var (
		up, slow, down = candidate{}, candidate{condition: suspect}, candidate{condition: unreachable}
		done, failed   = candidate{executed: true}, candidate{failed: true}
	)
	for name, test := range map[string]struct {
		list []candidate
		one  bool
		want string // the chosen ones, and the skipped ones
	}{
		"both owners":                   {[]candidate{up, slow, up}, false, "[0 1] []"},
		"a stand-in":                    {[]candidate{down, up, up}, false, "[1 2] [0]"},
		"a stand-in after a refusal":    {[]candidate{done, failed, up}, false, "[2] [1]"},
		"a stand-in on another machine": {[]candidate{{machine: "a"}, down, {machine: "a"}, {machine: "b"}}, false, "[0 3] [1]"},
		"no other machine is left":      {[]candidate{{machine: "a"}, down, {machine: "a"}}, false, "[0 2] [1]"},
		"owners on one machine":         {[]candidate{{machine: "a"}, {machine: "a"}, {machine: "b"}}, false, "[0 1] []"},
		"a new owner":                   {[]candidate{up, done, done}, false, "[0] []"},
		"enough copies":                 {[]candidate{failed, done, done, up}, false, "[] [0]"},
		"one copy if there is no more":  {[]candidate{done, down}, false, "[] [1]"},
		"all seem to be down":           {[]candidate{down, down, down}, false, "[0 1] []"},
		"all have failed":               {[]candidate{failed, failed}, false, "[] [0 1]"},
		"a read avoids a slow owner":    {[]candidate{slow, up}, true, "[1] [0]"},
		"unless it is the last":         {[]candidate{slow, failed}, true, "[0] [1]"},
	} {
		if got := fmt.Sprint(pickOwners(test.list, 2, test.one)); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}
