package sim

import (
	"strings"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/internal/testkit/coordtest"
	"github.com/jubatus/jubatus-go/learner/service"
)

// A label finds the state directory of its prediction at any address, or says what has become of it.
func TestLabelsFollowTheirServer(t *testing.T) {
	scenario(t, "classifier", 3, func(s *schedule) {
		a, b, c, spare := s.machines[0], s.machines[1], s.machines[2], s.machines[3]
		predict := func(m *machine) string {
			var answer []any
			result, err := s.call(m.addr(), "predict", numbers("x"))
			check(s.t, err)
			check(s.t, msgpack.Unmarshal(result, &answer))
			return answer[0].(string)
		}
		label := func(id, failure string) {
			s.t.Helper()
			_, err := s.call(proxyAddr, "label", id, "late")
			if (err == nil) != (failure == "") || err != nil && !strings.Contains(err.Error(), failure) {
				s.t.Errorf("label %s: %v, want %q", id, err, failure)
			}
		}
		restart := func(from, to []*machine) {
			for _, m := range from {
				s.kill(m)
			}
			time.Sleep(2 * coordtest.FakeTimeout)
			from[0].folder, to[0].folder = to[0].folder, from[0].folder
			for _, m := range to {
				s.start(m, s.service)
			}
			time.Sleep(10 * time.Second)
		}
		ofA, ofB, ofC := []string{predict(a), predict(a), predict(a)}, predict(b), []string{predict(c), predict(c)}

		restart([]*machine{a, b}, []*machine{b, a}) // they swap their addresses
		label(ofA[0], "")
		label(ofB, "")
		label(ofB, "it has its label already")

		restart([]*machine{b}, []*machine{spare})
		label(ofA[1], "")

		s.kill(spare)
		time.Sleep(2 * coordtest.FakeTimeout)
		label(ofA[2], service.NotReady)
		s.start(spare, s.service)
		time.Sleep(10 * time.Second)
		label(ofA[2], "")

		s.end(c, nil)
		time.Sleep(5 * time.Second)
		label(ofC[0], "") // another server has inherited it
		label(ofC[0], "has left the cluster "+name)
		c.folder = s.newFolder() // another server takes the address
		s.start(c, s.service)
		time.Sleep(10 * time.Second)
		label(ofC[1], "")
		label(ofC[1], "has left the cluster "+name)
		label(predict(c), "")
	})
}
