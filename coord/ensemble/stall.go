package ensemble

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
)

// This file detects that a member's disk hangs. A follower whose disk hangs applies no changes, but it still passes the
// renewals of leases on to the leader. An idle client of that follower would keep its session and notice nothing, while
// its watches would never fire. So such a member refuses its clients, which then use another member.

// diskProbeTimeout is how long a probe may take before the disk counts as hung.
const diskProbeTimeout = 3 * time.Second

// A stallDetector finds out whether a member's disk hangs, by timing a test write. A failed read from etcd does not
// prove that the disk hangs, because such reads also fail on all members of a busy ensemble.
type stallDetector struct {
	probeRequests chan struct{}

	// probeBegan is when the probe in progress began, or nil.
	probeBegan atomic.Pointer[time.Time]
}

func newStallDetector() *stallDetector { return &stallDetector{probeRequests: make(chan struct{}, 1)} }

// requestProbe makes run probe the disk. It does not block.
func (s *stallDetector) requestProbe() {
	select {
	case s.probeRequests <- struct{}{}:
	default:
	}
}

// run probes a directory whenever requestProbe is called, until ctx is done.
func (s *stallDetector) run(ctx context.Context, dir string) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.probeRequests:
		}

		s.probeBegan.Store(new(time.Now()))

		// The error is ignored, because only the duration of the write shows whether the disk hangs.
		_ = files.Probe(dir)
		s.probeBegan.Store(nil)
	}
}

// isDiskProbeOverdue reports whether the disk probe in progress has taken longer than diskProbeTimeout.
func (s *stallDetector) isDiskProbeOverdue() bool {
	began := s.probeBegan.Load()
	return began != nil && time.Since(*began) >= diskProbeTimeout
}
