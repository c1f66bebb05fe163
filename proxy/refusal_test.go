package proxy

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const diskFull = service.NotLearning + ": no space left on device"

// An update is sent to another server only if the refusal says that it has had no effect.
func TestRefusedUpdates(t *testing.T) {
	for _, refusal := range []struct {
		name, text string
		retried    bool
	}{
		{"not ready", service.NotReady + ": it is joining", true},
		{"restoring", service.Restoring, true},
		{"restoring, with progress", service.Restoring + ": 40 % of the journal", true},
		{"not learning, not executed", diskFull + service.NotExecuted, true},
		{"not learning, perhaps executed", diskFull, false},
		{"another error with the suffix", "unknown label" + service.NotExecuted, false},
		{"another error that quotes a refusal", "unknown label " + service.NotReady, false},
	} {
		for _, update := range []struct {
			typ, method string
			copies      int
			args        func(key string) []any
		}{
			{"classifier", "train", 1, func(string) []any { return []any{"c", []any{}} }},
			{"stat", "push", 1, func(key string) []any { return []any{"c", key, 1.0} }},
			{"recommender", "update_row", 2, func(key string) []any { return []any{"c", key, []any{}} }},
		} {
			t.Run(refusal.name+"/"+update.method, func(t *testing.T) {
				nettest.Simulate(t, func(t *testing.T) {
					p, c, servers, _ := setup(t, update.typ, 3)
					servers[0].refuses(errors.New(refusal.text))
					servers[1].returns(0xc3)
					servers[2].returns(0xc3)
					refused := 0
					for i := range 200 {
						_, err := c.CallArgs(t.Context(), update.method, update.args(strconv.Itoa(i))...)
						refusals, executed := servers[0].called(), servers[1].called()+servers[2].called()
						refused += refusals
						if refusal.retried || refusals == 0 {
							if err != nil || executed != update.copies {
								t.Fatalf("executed %d times: %v", executed, err)
							}
						} else if err == nil || !strings.Contains(err.Error(), refusal.text) || executed != update.copies-1 {
							t.Fatalf("executed %d times after the refusal: %v", executed, err)
						}
					}
					if got := p.backends.get(servers[0].id).healthForRouting(); refused == 0 || got != healthy {
						t.Errorf("the server has refused %d calls, and its condition is %v", refused, got)
					}
				})
			})
		}
	}
}

// A query is answered by another server if one is not ready.
func TestRefusedQueries(t *testing.T) {
	for _, query := range []struct{ typ, method string }{{"classifier", "classify"}, {"recommender", "decode_row"}} {
		t.Run(query.method, func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) {
				_, c, servers, _ := setup(t, query.typ, 3)
				servers[0].refuses(errors.New(service.NotReady + ": it is joining"))
				for i := range 200 {
					if _, err := c.CallArgs(t.Context(), query.method, "c", strconv.Itoa(i)); err != nil {
						t.Fatal(err)
					}
				}
				if servers[0].called() == 0 {
					t.Error("the server was not called")
				}
			})
		})
	}
}

// The client of a machine that is cut off gets the reason of a refusal, instead of the failure of a further attempt.
func TestARefusedUpdateSkipsUnreachableServers(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		_, c, servers, _ := setup(t, "classifier", 3)
		servers[0].does(func(string, []byte) ([]byte, error) { return nil, outcome.ReadOnly.With("no holder") })
		servers[1].kill()
		servers[2].kill()

		var err error
		for range 3 { // the first calls find out that the others are unreachable
			_, err = c.CallArgs(t.Context(), "train", "c", []any{})
		}
		if !outcome.Has(err, outcome.ReadOnly) {
			t.Errorf("an update returns %v", err)
		}
	})
}

// A server that cannot record updates gets none for a while, but still gets queries.
func TestReadOnlyServerIsAvoided(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		_, c, servers, view := setup(t, "classifier", 3)
		full := servers[0]
		full.does(func(method string, _ []byte) ([]byte, error) {
			if method == "train" {
				return nil, errors.New(diskFull + service.NotExecuted)
			}
			return []byte{0x90}, nil
		})
		reached := func(method string) int {
			t.Helper()
			for range 200 {
				if _, err := c.CallArgs(t.Context(), method, "c", []any{}); err != nil {
					t.Fatal(err)
				}
			}
			return full.called()
		}
		for range 2 {
			time.Sleep(readOnlyDuration)
			if updates, queries := reached("train"), reached("classify"); updates != 1 || queries == 0 {
				t.Errorf("the server got %d updates and %d queries", updates, queries)
			}
		}
		view.set("classifier", "c", full.id)
		full.returns(0)
		if n := reached("train"); n != 200 {
			t.Errorf("the only server got %d updates", n)
		}
	})
}
