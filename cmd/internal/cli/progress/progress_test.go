package progress

import (
	"strings"
	"testing"
)

// Without a terminal, there is only the final state.
func TestBar(t *testing.T) {
	var out strings.Builder
	b := NewBar(&out, "training", 3)
	b.Step()
	b.Step()
	if out.Len() > 0 {
		t.Errorf("%q before the end", out.String())
	}
	b.End()
	b.Clear()
	if got, want := out.String(), "training [####################..........] 2 of 3\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	for _, test := range []struct {
		done, whole int
		want        string
	}{{5, 0, "x: 5"}, {7, 5, "x [##############################] 7 of 7"}} {
		b := Bar{what: "x", done: test.done, whole: test.whole}
		if got := b.String(); got != test.want {
			t.Errorf("%q, want %q", got, test.want)
		}
	}
}
