package procinfo

import (
	"testing"
	"time"
)

func TestParseRunDelay(t *testing.T) {
	for text, want := range map[string]time.Duration{"5000 2000 7\n": 2 * time.Microsecond, "5000": 0, "1 x 2": 0} {
		if got := parseRunDelay(text); got != want {
			t.Errorf("%q gives %v, want %v", text, got, want)
		}
	}
}
