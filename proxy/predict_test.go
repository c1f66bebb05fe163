package proxy

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// keptAttempt is a prediction that the server with a number keeps.
type keptAttempt struct {
	server int
	id     attemptid.ID
}

// predictions has those that the servers of a cluster keep.
type predictions struct {
	mu   sync.Mutex
	kept map[keptAttempt]bool
}

// keepOn makes a server keep a prediction for each call, and answer with its number. then gives the error of each call.
func (p *predictions) keepOn(s *server, number int, then func() error) {
	s.does(func(_ string, params []byte) ([]byte, error) {
		err := then()
		if !outcome.Has(err, outcome.NotReady) {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.kept[keptAttempt{number, attemptid.In(params)}] = true
		}
		return []byte{byte(number)}, err
	})

	s.srv.Handle(attemptid.Discard.Name, func(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		ids, err := attemptid.ReadParams(req.Params)
		p.mu.Lock()
		defer p.mu.Unlock()
		for _, id := range ids {
			delete(p.kept, keptAttempt{number, id})
		}
		return append(out, 0xc0), err
	})
}

// Of the attempts for one prediction, the servers keep only the one whose answer the client has received.
func TestSurplusPredictionsAreDiscarded(t *testing.T) {
	for name, test := range map[string]struct {
		first   func(*server) error // what the preferred server does
		answers int
		attempt uint8 // the number in the id of the answer
	}{
		"it answers":     {func(*server) error { return nil }, 0, 1},
		"it is starting": {func(*server) error { return outcome.NotReady }, 1, 1},
		"it loses the connection": {func(s *server) error {
			s.accept.reset()
			return nil
		}, 1, 2},
		"it is late": {func(*server) error {
			time.Sleep(300 * time.Millisecond)
			return nil
		}, 1, 2},
	} {
		t.Run(name, func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) {
				p, client, servers, _ := setup(t, "classifier", 2)
				all := &predictions{kept: map[keptAttempt]bool{}}
				all.keepOn(servers[0], 0, func() error { return test.first(servers[0]) })
				all.keepOn(servers[1], 1, func() error { return nil })
				p.backends.get(servers[1].id).flight.load.Add(1) // so that the proxy prefers server 0
				p.requests.Add(hedgeBurst)                       // so that it has the budget for a hedge

				got, err := client.CallArgs(t.Context(), "predict", "c", []any{})
				time.Sleep(time.Second)

				all.mu.Lock()
				defer all.mu.Unlock()
				kept := slices.Collect(maps.Keys(all.kept))
				onlyAnswer := len(kept) == 1 && kept[0] == keptAttempt{test.answers, kept[0].id.Numbered(test.attempt)}
				if !onlyAnswer || !slices.Equal(got, []byte{byte(test.answers)}) {
					t.Errorf("the answer is from the server %v, and the servers keep %v: %v", got, all.kept, err)
				}
			})
		})
	}
}

// A proxy keeps the id that a client has given to a prediction, so that the client can discard it.
func TestPredictionKeepsItsClientsID(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		_, client, servers, _ := setup(t, "classifier", 1)
		all := &predictions{kept: map[keptAttempt]bool{}}
		all.keepOn(servers[0], 0, func() error { return nil })

		const id = attemptid.ID(0x700)
		_, err := client.CallArgs(t.Context(), "predict", "c", []any{}, fmt.Sprintf("attempt:%016x", uint64(id)))

		all.mu.Lock()
		defer all.mu.Unlock()
		if !all.kept[keptAttempt{0, id.Numbered(1)}] {
			t.Errorf("the server keeps %v: %v", all.kept, err)
		}
	})
}
