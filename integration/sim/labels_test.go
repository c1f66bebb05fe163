package sim

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/rpc/service"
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

// A model with one label is loaded, and then each server learns another second label before the next MIX.
func TestServersAgreeAfterASingleLabel(t *testing.T) {
	withoutServers(t, "classifier/limited", func(s *schedule) {
		s.addServers("abc")
		s.load()
		s.calls.Wait()
		time.Sleep(2 * time.Second)

		learn := s.engine.updates[0].do
		s.must(s.machines[0].addr(), "do_mix") // so that the next one is a second away
		for _, m := range s.machines {
			check(s.t, learn(s.at(m.addr()), m.host))
		}
		time.Sleep(5 * time.Second)

		want, err := evictions(s.at(s.machines[0].addr()))
		check(s.t, err)
		for _, m := range s.machines[1:] {
			got, err := evictions(s.at(m.addr()))
			if err != nil || !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) < 1e-5 }) {
				s.t.Errorf("%d answers %v, %v, want %v", m.port, got, err, want)
			}
		}
	})
}
