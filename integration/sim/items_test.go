package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

// An owner that was away still has the item in its original data and in its journal.
func TestAnAbsentOwnerDoesNotRestoreADeletedItem(t *testing.T) {
	scenario(t, "recommender/starter", 3, func(s *schedule) {
		want := func(items string) {
			t.Helper()
			time.Sleep(5 * time.Second)
			for _, m := range s.machines[:3] {
				if got, err := s.at(m.addr()).get("recommend_from_datum", numbers("unknown"), 9); err != nil || fmt.Sprint(got) != items {
					s.t.Errorf("%d recommends %v, %v, want %s", m.port, got, err, items)
				}
			}
		}
		want("[[x 0]]")
		s.write(20)
		s.kill(s.machines[0])
		time.Sleep(2 * coordtest.FakeTimeout)
		s.must(proxyAddr, "delete_item", "x")
		s.start(s.machines[0], s.service)
		want("[]")
		for _, u := range s.oracle.updates {
			s.must(proxyAddr, "update_row", u.id, numbers("y"))
		}
		want("[[y 0]]")
	})
}
