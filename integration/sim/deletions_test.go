package sim

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

// The holder has a copy of an example whose label is deleted while the server that has learned it is away.
func TestACopyDoesNotBringBackADeletedLabel(t *testing.T) {
	withHolder(t, "abc", func(t *testing.T, s *schedule) {
		learning, other := s.machines[0], s.machines[2]
		s.trainFirst("deleted")
		s.trainFirst("kept")
		session := learning.server.session
		s.kill(learning)
		session.Expire() // before any round of MIX has missed the server

		_, err := s.call(other.addr(), "delete_label", "deleted")
		check(t, err)
		s.wantLabels(other, "kept")

		s.start(learning, s.service)
		time.Sleep(coordtest.FakeTimeout)
		s.wantLabels(learning, "kept")
	})
}
