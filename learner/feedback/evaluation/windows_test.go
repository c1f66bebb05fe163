package evaluation

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

func (c *clock) clusterEnv() engine.Env {
	env := c.env()
	env.Cluster = true
	return env
}

// testServer is an evaluation of any kind.
type testServer struct {
	learn   func(i int) // records an example that depends only on i
	handler engine.Handler
	decode  func(t *testing.T, encoded []byte) *result
}

// respond returns the response to get_evaluation with its optional fields, and perhaps with the latest examples.
func (s testServer) respond(latest bool) []byte {
	params := mpack.AppendBool(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), "name"), true)
	if latest {
		params = optional.AskForLatest(params)
	}
	call := engine.Call{Args: mpack.NewReader(params)}
	_, _ = call.Args.ArrayHeader()
	_, _ = call.Args.Raw()
	if err := s.handler(&call); err != nil {
		panic(err)
	}
	return call.Out
}

func decoderOf(k kind) func(*testing.T, []byte) *result {
	return func(t *testing.T, encoded []byte) *result { return decode(t, k, encoded) }
}

func randomFor(i int) *rand.Rand { return rand.New(rand.NewPCG(uint64(i), 1)) }

var serverKinds = map[string]func(engine.Env) testServer{
	"answers": func(env engine.Env) testServer {
		a := NewAnswers(env)
		learn := func(i int) {
			r := randomFor(i)
			name := func() string { return fmt.Sprint("label", r.IntN(5)) }
			label, answer := name(), name()
			x := Answer{Label: answer, Right: answer == label, Loss: r.Float64()}
			if r.IntN(10) == 0 {
				x = Answer{None: true}
			}
			a.AddLate([]byte(label), x, Guess{known: r.IntN(4) > 0, usual: code([]byte(name())), previous: code([]byte(name()))})
		}
		return testServer{learn, a.Handler(), decoderOf(answers)}
	},
	"values": func(env engine.Env) testServer {
		v := NewValues(env)
		learn := func(i int) {
			r := randomFor(i)
			guess := Guess{known: r.IntN(4) > 0, usual: r.Float64(), previous: r.Float64()}
			v.AddLate(r.Float64(), Estimate{Value: r.Float64(), None: r.IntN(10) == 0}, guess)
		}
		return testServer{learn, v.Handler(), decoderOf(values)}
	},
	"rewards": func(env engine.Env) testServer {
		b := NewRewards(env)
		learn := func(i int) {
			r := randomFor(i)
			b.Add(Pull{r.Float64(), Origin(r.IntN(3)), Counterfactual{r.Float64(), float64(r.IntN(3)), r.Float64()}})
		}
		return testServer{learn, b.Handler(), decoderOf(rewards)}
	},
	"rankings": func(env engine.Env) testServer {
		b := NewRankings(env)
		learn := func(i int) {
			r := randomFor(i)
			b.Add(r.Float64(), r.Float64())
		}
		handler := func(call *engine.Call) error {
			call.Out = b.Respond(call.Out, call.Args)
			return nil
		}
		decode := func(t *testing.T, encoded []byte) *result {
			r, err := readRankings(encoded)
			if err != nil {
				t.Fatal(err)
			}
			return r
		}
		return testServer{learn, handler, decode}
	},
}

func mustMerge(t *testing.T, responses ...[]byte) []byte {
	t.Helper()
	merged, err := Merge(nil, responses)
	if err != nil {
		t.Fatal(err)
	}
	return merged
}

// The windows of a cluster are those of one server that has got all examples, although the servers' clocks differ.
func TestWindowsOfCluster(t *testing.T) {
	const servers, examples = 8, 12_000
	spread := func(i int) int { return randomFor(-i).IntN(servers) }
	first := func(int) int { return 0 }
	second := func(int) int { return 1 }
	// switched routes the latest n examples differently.
	switched := func(earlier, later func(int) int, n int) func(int) int {
		return func(i int) int {
			if i < examples-n {
				return earlier(i)
			}
			return later(i)
		}
	}
	routes := map[string]func(example int) (server int){
		"one server":        second,
		"spread":            spread,
		"one, then spread":  switched(first, spread, 300),
		"spread, then one":  switched(spread, second, 3000),
		"one, then another": switched(first, second, 200),
	}

	for kindName, newServer := range serverKinds {
		for routeName, route := range routes {
			t.Run(kindName+"/"+routeName, func(t *testing.T) {
				c := newClock()
				single := newServer(c.env())
				var cluster []testServer
				for i := range servers {
					wrong := func() time.Time { return c.at.Add(-time.Duration(i) * time.Second) }
					cluster = append(cluster, newServer(engine.Env{Now: wrong, Cluster: true}))
				}
				for i := range examples {
					c.at = c.at.Add(time.Millisecond)
					single.learn(i)
					cluster[route(i)].learn(i)
				}

				var responses [][]byte
				for _, s := range cluster {
					responses = append(responses, s.respond(true))
				}
				got, want := single.decode(t, mustMerge(t, responses...)), single.decode(t, single.respond(false))
				if diff := cmp.Diff([]part{want.total, want.few, want.many}, []part{got.total, got.few, got.many}, exactly); diff != "" {
					t.Error(diff)
				}
			})
		}
	}
}

// trainBatch records a call whose n examples have the errors 0, 1, 2 and so on. It calls learn for each of them.
func trainBatch(v *Values, n int, learn func()) {
	var b Batch
	v.Plan(&b, n)
	_ = b.Ask(func(example int) error { // it returns only this function's errors
		v.Hold(&b, float64(example), Estimate{})
		return nil
	})
	for example := range n {
		learn()
		v.Learned(&b, float64(example))
	}
}

// The examples of one call have the same age. The window ends within such a call.
func TestWindowsOfBatches(t *testing.T) {
	c := newClock()
	first, second := NewValues(c.clusterEnv()), NewValues(c.clusterEnv())
	train := func(v *Values, n int) {
		c.at = c.at.Add(time.Second)
		trainBatch(v, n, func() {})
	}
	train(second, 1000)
	train(first, 1000)
	train(second, 100)

	merged := mustMerge(t, testServer{handler: first.Handler()}.respond(true), testServer{handler: second.Handler()}.respond(true))
	const wantErrors = 400*(600+999)/2 + 100*99/2
	if got := decode(t, values, merged).few; got.examples != few || !cmp.Equal(got.first, float64(wantErrors), exactly) {
		t.Errorf("the window has %d examples, whose errors add up to %v; want %v", got.examples, got.first, wantErrors)
	}
}

// The last point of an idle server's curve is not complete. It precedes the later examples of another server.
func TestCurveBesideIdleServer(t *testing.T) {
	for name, newServer := range serverKinds {
		c := newClock()
		idle, busy := newServer(c.clusterEnv()), newServer(c.clusterEnv())
		for i := range curvePoints + 1 {
			idle.learn(i)
		}
		c.at = c.at.Add(time.Hour)
		busy.learn(0)
		want := c.at.UnixNano()
		c.at = c.at.Add(time.Hour)

		curve := busy.decode(t, mustMerge(t, idle.respond(true), busy.respond(true))).curve
		if got := curve[len(curve)-1].until; got != want {
			t.Errorf("%s: the curve ends at %d, want %d", name, got, want)
		}
	}
}

// A call takes time. The last point of its examples does not end before the others.
func TestCurveOfSlowBatch(t *testing.T) {
	c := newClock()
	v := NewValues(c.clusterEnv())
	trainBatch(v, curvePoints+1, func() { c.at = c.at.Add(time.Second) })

	byTime := func(a, b point) int { return time.Unix(0, a.until).Compare(time.Unix(0, b.until)) }
	if points := v.points(); !slices.IsSortedFunc(points, byTime) {
		t.Errorf("the last points are %+v", points[len(points)-2:])
	}
}

// A client gets no list, even from a cluster with one server. Beside a server without lists, the windows are added up.
func TestWindowsWithoutLists(t *testing.T) {
	for name, newServer := range serverKinds {
		s := newServer(newClock().clusterEnv())
		for i := range 2 * few {
			s.learn(i)
		}

		if !bytes.Equal(mustMerge(t, s.respond(true)), s.respond(false)) {
			t.Errorf("%s: the result of one server has changed", name)
		}
		if got := s.decode(t, mustMerge(t, s.respond(true), s.respond(false))).few.examples; got != 2*few {
			t.Errorf("%s: the sum of two windows has %d examples", name, got)
		}
	}
}

// A standalone server has no times, so it must not try to list them.
func TestStandaloneServerHasNoList(t *testing.T) {
	for name, newServer := range serverKinds {
		s := newServer(newClock().env())
		s.learn(0)
		if !bytes.Equal(s.respond(true), s.respond(false)) {
			t.Errorf("%s: the response has a list", name)
		}
	}
}

func TestInvalidLists(t *testing.T) {
	a := NewAnswers(newClock().clusterEnv())
	a.Add([]byte("a"), Answer{Label: "b"})
	result, list := a.Append(nil), a.appendLatest(nil)
	a.names = a.names[:1]

	for want, invalid := range map[error][]byte{errUnknownLabel: a.appendLatest(nil), mpack.ErrTruncated: list[:len(list)-1]} {
		response := optional.AppendWithLatest(nil, result, invalid)
		if _, err := Merge(nil, [][]byte{response, response}); !errors.Is(err, want) {
			t.Errorf("the error is %v, want %v", err, want)
		}
	}
}

func BenchmarkMerge(b *testing.B) {
	s := serverKinds["answers"](engine.Env{Now: time.Now, Cluster: true})
	for i := range many {
		s.learn(i)
	}
	b.Run("server", func(b *testing.B) {
		for b.Loop() {
			b.SetBytes(int64(len(s.respond(true))))
		}
	})

	response := s.respond(true)
	b.Run("three servers", func(b *testing.B) {
		for b.Loop() {
			if _, err := Merge(nil, [][]byte{response, response, response}); err != nil {
				b.Fatal(err)
			}
		}
	})
}
