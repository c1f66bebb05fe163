package ensemble

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
)

func TestStallLastsWhileAProbeIsOverdue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, dir := newStallDetector(), t.TempDir()
		go s.run(t.Context(), dir)
		after := func(d time.Duration, when string, want bool) {
			t.Helper()
			time.Sleep(d)
			if got := s.isDiskProbeOverdue(); got != want {
				t.Errorf("%s: hangs is %t", when, got)
			}
		}

		s.requestProbe()
		after(2*diskProbeTimeout, "with a healthy disk", false)

		resume := disktest.Hang(dir)
		s.requestProbe()
		after(diskProbeTimeout/2, "with a slow disk", false)
		after(diskProbeTimeout, "with a hung disk", true)

		resume()
		after(time.Millisecond, "after the repair", false)
	})
}
