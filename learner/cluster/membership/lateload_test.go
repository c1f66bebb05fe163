package membership

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

func TestIsLateLoad(t *testing.T) {
	present := manifest.Epoch{Number: 1_700_000_000_000_000, Cause: "load a"}
	for name, test := range map[string]struct {
		cause   string
		handled uint64
		after   time.Duration
		want    bool
	}{
		"a late copy":     {"load a", 1, time.Millisecond, true},
		"a repeated call": {"load a", present.Number, time.Millisecond, false},
		"another file":    {"load b", 1, time.Millisecond, false},
		"after a restart": {"load a", 0, time.Minute, false},
	} {
		if got := IsLateLoad(present, test.cause, test.handled, present.Began().Add(test.after)); got != test.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
