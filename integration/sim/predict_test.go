package sim

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client/gateways"
)

// A client labels each prediction that it gets, while faults cause hedges and retries. So the model must not learn its
// default label, and must learn it for exactly the predictions that the client leaves without one.
func TestNoPredictionIsLearnedUnseen(t *testing.T) {
	const client = "x" // its host
	const perceptron, adaptive = `"method":"perceptron",` + converter, `"edition":3,"method":"adaptive"`
	for name, fault := range map[string]struct {
		method string
		begin  func(s site)
		length time.Duration
	}{
		"a server pauses":         {adaptive, func(s site) { s.machines[2].server.isolate(true) }, 500 * time.Millisecond},
		"it outlasts the timeout": {perceptron, func(s site) { s.machines[2].server.isolate(true) }, 12 * time.Second},
		"its connections break":   {adaptive, func(s site) { s.closePorts("c", rejecting) }, 10 * time.Millisecond},
		"a gateway pauses":        {perceptron, func(s site) { s.cutLink(client, "c", dropping) }, 1500 * time.Millisecond},
		"a gateway's links break": {adaptive, func(s site) { s.cutLink(client, "c", rejecting) }, 10 * time.Millisecond},
		"two gateways answer late": {perceptron, func(s site) {
			s.cutLink(client, "b", dropping)
			s.cutLink(client, "c", dropping)
		}, time.Second},
		"a gateway loses its servers": {adaptive, func(s site) { s.closePorts("c", dropping) }, 900 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nettest.Simulate(t, func(t *testing.T) {
				e := engineOf("classifier")
				e.configs[0] = `{"label_timeout":300,"default_label":"no",` + fault.method + `}`
				s, end := newSite(t, 0, e, "abc")
				defer end()
				caller := &process{network: s.network, host: client}
				all := gateways.New(slices.Sorted(maps.Values(s.gateways)), rpc.ClientOptions{Dial: caller.dial}, time.Minute)
				defer all.Close()

				// A short fault leaves a second prediction only if it falls between a call and its answer.
				var received []string
				for began := time.Now(); s.waitingPredictions() == len(received); {
					if time.Since(began) > 4*time.Minute {
						t.Fatal("the fault leaves no second prediction")
					}
					received = append(received, predictDuring(t, all, fault.length/100, func() {
						time.Sleep(200 * time.Millisecond)
						fault.begin(s)
						time.Sleep(fault.length)
						s.heal()
					})...)
					time.Sleep(time.Second)
				}

				// A server that has withdrawn has no session, so it cannot record a new mirror for its labels.
				for began := time.Now(); len(s.withdrawn()) > 0 && time.Since(began) < recovery; {
					time.Sleep(time.Second)
				}
				time.Sleep(time.Second)

				const labeled = 3
				for _, id := range received[:labeled] {
					s.must(s.gateways["a"], "label", id, "yes")
				}

				time.Sleep(310 * time.Second)
				got, _, err := s.counts(s.gateways["a"])
				if want := map[string]int64{"yes": labeled, "no": int64(len(received) - labeled)}; err != nil || !maps.Equal(got, want) {
					t.Errorf("the model has learned %v, %v, want %v", got, err, want)
				}
			})
		})
	}
}

// predictDuring lets three callers make predictions, with pauses, while a function runs. It returns their ids.
func predictDuring(t *testing.T, all *gateways.Client, pause time.Duration, during func()) []string {
	var ids [3][]string
	var stops []func()
	for i := range ids {
		stops = append(stops, wait.Go(t.Context(), func(ctx context.Context) {
			for wait.Sleep(ctx, pause) {
				if id, ok := predict(t, all); ok {
					ids[i] = append(ids[i], id)
				}
			}
		}))
	}

	during()
	for _, stop := range stops {
		stop()
	}
	return slices.Concat(ids[:]...)
}

// predict returns the id of a new prediction, if the call succeeds.
func predict(t *testing.T, all *gateways.Client) (id string, ok bool) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	params, _ := msgpack.Marshal([]any{name, numbers("x")})
	result, err := all.Call(ctx, "predict", params, true)

	var answer []any
	if err != nil || msgpack.Unmarshal(result, &answer) != nil {
		return "", false
	}
	return answer[0].(string), true
}

func (s site) waitingPredictions() (n int) {
	for _, m := range s.machines {
		var status map[string]map[string]string
		result, err := s.call(m.addr(), "get_status")
		check(s.t, err)
		check(s.t, msgpack.Unmarshal(result, &status))
		for _, keys := range status {
			waiting, err := strconv.Atoi(keys["predictions_waiting"])
			check(s.t, err)
			n += waiting
		}
	}
	return n
}
