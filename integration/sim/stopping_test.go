package sim

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/learner"
)

// During its last MIX, a server refuses updates. Another proxy does not know that these have bypassed it.
func TestStoppingOwnerAnswersNoOutdatedRow(t *testing.T) {
	scenario(t, "recommender", 3, func(s *schedule) {
		const secondPort = proxyPort + 100
		defer s.proxyAt(secondPort)()
		writer, reader := s.at(proxyAddr), s.at(fmt.Sprint("127.0.0.1:", secondPort))
		session := s.service.Open()
		defer session.Close()
		if held, err := coord.NewLock(session, coord.MasterLockPath(s.engine.typ, name)).Lock(s.t.Context(), time.Minute); !held {
			s.t.Fatalf("the last MIX cannot be delayed: %v", err)
		}
		s.write(10)
		s.machines[0].server.stop(daemon.ErrPause)
		for n, began := 0, time.Now(); time.Since(began) < 4*time.Second; n++ {
			id := fmt.Sprint("row", n)
			check(s.t, s.engine.updates[0].do(writer, id))
			if row, err := reader.get("decode_row", id); err != nil || len(row.(goldentest.List)[1].(goldentest.List)) != 1 {
				s.t.Fatalf("%s is %v: %v", id, row, err)
			}
		}
	})
}

// A server that restarts without reaching the coordination service refuses updates, which the others acknowledge.
func TestOfflineOwnerAnswersNoOutdatedRow(t *testing.T) {
	scenario(t, "recommender", 3, func(s *schedule) {
		const rows = 40
		s.write(10)
		m, client := s.machines[0], s.at(proxyAddr)
		m.server.stop(daemon.ErrPause)
		<-m.server.ended
		offline := s.start(m, s.service, func(o *learner.Options) {
			connect, until := o.Connect, time.Now().Add(30*time.Second)
			o.Connect = func(ctx context.Context) (coord.Coordinator, error) {
				time.Sleep(time.Until(until))
				return connect(ctx)
			}
		})
		time.Sleep(10 * time.Second)
		if !offline.log.has("serves the model on its disk") {
			s.t.Fatal("the server has not started offline")
		}
		for n := range rows {
			id := fmt.Sprint("row", n)
			check(s.t, s.engine.updates[0].do(client, id))
			if row, err := client.get("decode_row", id); err != nil || len(row.(goldentest.List)[1].(goldentest.List)) != 1 {
				s.t.Fatalf("%s is %v: %v", id, row, err)
			}
		}
	})
}
