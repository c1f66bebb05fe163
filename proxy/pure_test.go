package proxy

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"syscall"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func TestAddress(t *testing.T) {
	plain := &service.Method{Args: make([]service.Field, 1)}
	hashed := &service.Method{Args: make([]service.Field, 1), Routing: service.Hashed, Copies: 2}
	tests := []struct {
		m         *service.Method
		params    string
		name, key string
		ok        bool
	}{
		{plain, "\x92\xa1c\xc0", "c", "", true},
		{plain, "\x93\xa1c\xc0\xc0", "c", "", true},
		{plain, "\x92\xa0\xc0", "", "", true},
		{plain, "\x92\xc4\x01c\xc0", "c", "", true},
		{plain, "\x91\xa1c", "", "", false},
		{plain, "\x90", "", "", false},
		{plain, "\x92\xc0\xc0", "", "", false},
		{plain, "\x92\x01\xc0", "", "", false},
		{plain, "\xc0", "", "", false},
		{plain, "\x80", "", "", false},
		{plain, "\xa1c", "", "", false},
		{plain, "", "", "", false},
		{hashed, "\x92\xa1c\xa3key", "c", "key", true},
		{hashed, "\x92\xa1c\xda\x00\x03key", "c", "key", true},
		{hashed, "\x92\xa1c\xa0", "c", "", true},
		{hashed, "\x92\xa1c\x05", "", "", false},
		{hashed, "\x92\xa1c\xc0", "", "", false},
		{hashed, "\x91\xa1c", "", "", false},
	}
	for _, tt := range tests {
		name, key, err := parseRoutingKey(tt.m, []byte(tt.params))
		if (err == nil) != tt.ok || err == nil && (string(name) != tt.name || string(key) != tt.key) {
			t.Errorf("% x: %q, %q, %v", tt.params, name, key, err)
		}
	}
}

func TestAggregate(t *testing.T) {
	const T, F = "\xc3", "\xc2"
	tests := []struct {
		how     service.Aggregation
		results []string
		want    string // empty: no result
	}{
		{service.Pass, []string{"\x01"}, "\x01"},
		{service.Pass, []string{"\x01", "\xa1a"}, "\x01"},
		{service.AllAnd, []string{T}, T},
		{service.AllAnd, []string{F}, F},
		{service.AllAnd, []string{T, T, T}, T},
		{service.AllAnd, []string{T, F, T}, F},
		{service.AllAnd, []string{"\x01"}, ""},
		{service.AllAnd, []string{T, "\xc0"}, ""},
		{service.AllAnd, []string{F, "\xc0"}, ""},
		{service.AllOr, []string{F, F}, F},
		{service.AllOr, []string{F, T}, T},
		{service.AllOr, []string{T, "\x00"}, ""},
		{service.Merge, []string{"\x80"}, "\x80"},
		{service.Merge, []string{"\x81\xa1b\x01", "\x82\xa1c\x02\xa1a\x03"}, "\x83\xa1a\x03\xa1b\x01\xa1c\x02"},
		{service.Merge, []string{"\x81\xa1a\x01", "\x81\xa1a\x02"}, "\x81\xa1a\x02"},
		{service.Merge, []string{"\x81\xa1a\x01", "\x81\xd9\x01a\x02"}, "\x81\xa1a\x02"},
		{service.Merge, []string{"\x81\xa1a\x81\xa1x\xa1y"}, "\x81\xa1a\x81\xa1x\xa1y"},
		{service.Merge, []string{"\x90"}, ""},
		{service.Merge, []string{"\x81\x01\x01"}, ""},
	}
	for _, tt := range tests {
		var results [][]byte
		for _, r := range tt.results {
			results = append(results, []byte(r))
		}
		got, err := aggregateResults([]byte("x"), tt.how, nil, results)
		if tt.want == "" {
			if err != errNoResult {
				t.Errorf("%d of %q: %q, %v", tt.how, tt.results, got, err)
			}
		} else if err != nil || string(got) != "x"+tt.want {
			t.Errorf("%d of %q: %q, %v; want %q", tt.how, tt.results, got, err, tt.want)
		}
	}
}

// drawResult draws a result that an aggregation works on.
func drawResult(t *rapid.T, how service.Aggregation) []byte {
	if how != service.Merge {
		return mpack.AppendBool(nil, rapid.Bool().Draw(t, "result"))
	}
	m := rapid.MapOfN(rapid.StringMatching("[a-e]{0,2}"), rapid.IntRange(0, 300), 0, 20).Draw(t, "result")
	b := mpack.AppendMapHeader(nil, len(m))
	for k, v := range m {
		b = mpack.AppendInt(mpack.AppendRaw(b, k), int64(v))
	}
	return b
}

// TestAggregationIsAFold: however results are grouped, the outcome is the
// same; for booleans in any order.
func TestAggregationIsAFold(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		how := rapid.SampledFrom([]service.Aggregation{service.AllAnd, service.AllOr, service.Merge}).Draw(t, "how")
		n := rapid.IntRange(2, 6).Draw(t, "n")
		var results [][]byte
		for range n {
			results = append(results, drawResult(t, how))
		}
		all, err := aggregateResults(nil, how, nil, results)
		if err != nil {
			t.Fatal(err)
		}
		cut := rapid.IntRange(1, n-1).Draw(t, "cut")
		left, _ := aggregateResults(nil, how, nil, results[:cut])
		right, _ := aggregateResults(nil, how, nil, results[cut:])
		grouped, err := aggregateResults(nil, how, nil, [][]byte{left, right})
		if err != nil || !bytes.Equal(grouped, all) {
			t.Fatalf("% x grouped is % x, %v", all, grouped, err)
		}
		if how == service.AllAnd || how == service.AllOr {
			slices.Reverse(results)
			if reversed, _ := aggregateResults(nil, how, nil, results); !bytes.Equal(reversed, all) {
				t.Fatalf("% x reversed is % x", all, reversed)
			}
		}
	})
}

func drawConditions(t *rapid.T, min int) []serverCondition {
	return rapid.SliceOfN(rapid.SampledFrom([]serverCondition{healthy, suspect, unreachable}), min, 8).Draw(t, "conditions")
}

// TestPickRandom: a random call goes to a server that has not been tried, to a
// healthy one if there is any, and to each of those at some time.
func TestPickRandom(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		states := drawConditions(t, 0)
		tried := rapid.SliceOfN(rapid.Bool(), len(states), len(states)).Draw(t, "tried")
		var want []int
		for bar := healthy; bar <= unreachable && len(want) == 0; bar += unreachable {
			for i, c := range states {
				if !tried[i] && c <= bar {
					want = append(want, i)
				}
			}
		}
		if len(want) == 0 {
			if got := pickRandom(states, tried, nil); got != -1 {
				t.Fatalf("picked %d of none", got)
			}
			return
		}
		var got []int
		for k := range want {
			got = append(got, pickRandom(states, tried, func(n int) int {
				if n != len(want) {
					t.Fatalf("%d to pick from, want %v", n, want)
				}
				return k
			}))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("picked %v, want %v", got, want)
		}
	})
}

func TestPickReplicas(t *testing.T) {
	const h, s, u = healthy, suspect, unreachable
	tests := []struct {
		states []serverCondition
		n      int
		reads  bool
		want   []int
	}{
		{[]serverCondition{h, h, h}, 2, true, []int{0, 1}},
		{[]serverCondition{h, h, h}, 2, false, []int{0, 1}},
		{[]serverCondition{h}, 2, false, []int{0}},
		{[]serverCondition{}, 2, false, nil},
		{[]serverCondition{u, h, h}, 2, true, []int{1}},
		{[]serverCondition{u, h, h}, 2, false, []int{1, 2}},
		{[]serverCondition{s, h, h}, 2, true, []int{1}},
		{[]serverCondition{s, h, h}, 2, false, []int{0, 1}},
		{[]serverCondition{s, u, h}, 2, true, []int{0}},
		{[]serverCondition{u, u, h}, 2, true, []int{2}},
		{[]serverCondition{u, u, s, h}, 2, true, []int{2}},
		{[]serverCondition{u, u, h}, 2, false, []int{2}},
		{[]serverCondition{u, u, u}, 2, true, []int{0, 1}},
		{[]serverCondition{u, u, u}, 2, false, []int{0, 1}},
		{[]serverCondition{u, h}, 1, true, []int{1}},
		{[]serverCondition{s, h}, 1, true, []int{0}},
		{[]serverCondition{u, h}, 1, false, []int{1}},
	}
	for _, tt := range tests {
		if got := pickReplicas(nil, tt.states, tt.n, tt.reads); !slices.Equal(got, tt.want) {
			t.Errorf("%d of %v, reads %v: %v, want %v", tt.n, tt.states, tt.reads, got, tt.want)
		}
	}
}

// TestPickReplicasOnlyMembers: a call goes to distinct successors, in ring order, to
// n at most and to one at least, and to an unreachable one only if all are.
func TestPickReplicasOnlyMembers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		states := drawConditions(t, 1)
		n := rapid.IntRange(1, 3).Draw(t, "n")
		got := pickReplicas([]int{-1}, states, n, rapid.Bool().Draw(t, "reads"))
		if got[0] != -1 {
			t.Fatal("not appended")
		}
		got = got[1:]
		hopeless := !slices.ContainsFunc(states, func(c serverCondition) bool { return c != unreachable })
		if len(got) < 1 || len(got) > n {
			t.Fatalf("%d servers", len(got))
		}
		for i, k := range got {
			if k < 0 || k >= len(states) || i > 0 && k <= got[i-1] {
				t.Fatalf("%v of %d", got, len(states))
			}
			if states[k] == unreachable && !hopeless {
				t.Fatalf("%v of %v", got, states)
			}
		}
	})
}

func TestDecideRetry(t *testing.T) {
	tests := []struct {
		what                                           string
		reads, notSent, refused, replaceable, repeated bool
		want                                           retryPolicy
	}{
		{"an update that may have happened", false, false, false, true, false, noRetry},
		{"an update, refused", false, true, true, true, false, otherServer},
		{"an update, refused, no other server", false, true, true, false, false, noRetry},
		{"an update on a connection that was closed", false, true, false, true, false, sameServer},
		{"the same, once more", false, true, false, true, true, otherServer},
		{"reading, refused", true, true, true, true, false, otherServer},
		{"reading, refused, no other server", true, true, true, false, false, noRetry},
		{"reading, lost", true, false, false, true, false, otherServer},
		{"reading, lost, no other server", true, false, false, false, false, sameServer},
		{"the same, once more", true, false, false, false, true, noRetry},
		{"reading on a connection that was closed", true, true, false, true, false, sameServer},
	}
	for _, tt := range tests {
		if got := decideRetry(tt.reads, tt.notSent, tt.refused, tt.replaceable, tt.repeated); got != tt.want {
			t.Errorf("%s: %d, want %d", tt.what, got, tt.want)
		}
	}
}

func TestAfterFailure(t *testing.T) {
	reset := &rpc.CallError{Kind: &rpc.SystemError{Errno: syscall.ECONNRESET}}
	tests := []struct {
		c    serverCondition
		err  error
		want serverCondition
	}{
		{healthy, &rpc.CallError{Kind: rpc.ErrConnect}, unreachable},
		{suspect, &rpc.CallError{Kind: rpc.ErrConnect}, unreachable},
		{healthy, &rpc.CallError{Kind: rpc.ErrTimeout}, suspect},
		{healthy, &rpc.CallError{Kind: rpc.ErrClosed, Cause: io.EOF}, suspect},
		{healthy, reset, suspect},
		{unreachable, reset, unreachable},
		{healthy, &rpc.RemoteError{Object: []byte{1}}, healthy},
		{suspect, &rpc.RemoteError{Object: []byte{1}}, suspect},
		{healthy, &rpc.CallError{Kind: rpc.ErrTooManySessions}, healthy},
	}
	for _, tt := range tests {
		if got := conditionAfterFailure(tt.c, tt.err); got != tt.want {
			t.Errorf("%d after %v: %d, want %d", tt.c, tt.err, got, tt.want)
		}
	}
}

func TestPauses(t *testing.T) {
	if probePause(0) != 50*time.Millisecond || probePause(1) != 100*time.Millisecond ||
		probePause(6) != 2*time.Second || probePause(1<<40) != 2*time.Second {
		t.Error("probes", probePause(0), probePause(1), probePause(6))
	}
	if probePauseAfterTimeouts(1) != time.Second || probePauseAfterTimeouts(1<<40) != 30*time.Second {
		t.Error("timeouts", probePauseAfterTimeouts(1), probePauseAfterTimeouts(1<<40))
	}
	for interconnect, want := range map[time.Duration]time.Duration{
		100 * time.Millisecond: 100 * time.Millisecond, time.Second: time.Second,
		3 * time.Second: time.Second, 10 * time.Second: 2500 * time.Millisecond,
	} {
		if got := serverUnreachableTimeout(interconnect); got != want {
			t.Errorf("%v to connect of %v, want %v", got, interconnect, want)
		}
	}
}

func TestMainFailure(t *testing.T) {
	text := &rpc.RemoteError{Object: []byte("\xa1a")}
	closed := &rpc.CallError{Kind: rpc.ErrClosed}
	refused := &rpc.CallError{Kind: rpc.ErrConnect}
	late := &rpc.CallError{Kind: rpc.ErrTimeout}
	tests := []struct {
		failures []error
		want     error
	}{
		{[]error{text}, text},
		{[]error{text, closed}, text},
		{[]error{closed, text}, closed},
		{[]error{text, closed, refused, late}, refused},
		{[]error{late, refused}, late},
	}
	for _, tt := range tests {
		if got := failureToReport(tt.failures); got != tt.want {
			t.Errorf("of %v: %v, want %v", tt.failures, got, tt.want)
		}
	}
}

func TestClientError(t *testing.T) {
	for want, err := range map[string]error{
		"connect error in proxy":   &rpc.CallError{Kind: rpc.ErrConnect, Cause: syscall.ECONNREFUSED},
		"connection closed":        &rpc.CallError{Kind: rpc.ErrClosed, Cause: io.EOF},
		"Connection reset by peer": &rpc.CallError{Kind: &rpc.SystemError{Errno: syscall.ECONNRESET}, Cause: syscall.ECONNRESET},
		"request timed out":        &rpc.CallError{Kind: rpc.ErrTimeout},
		"too many session":         &rpc.CallError{Kind: rpc.ErrTooManySessions},
		"other":                    errors.New("other"),
	} {
		if got := convertErrorForClient(err); got.Error() != want {
			t.Errorf("%v: %q, want %q", err, got, want)
		}
	}
}

func TestErrorsOfServers(t *testing.T) {
	for object, want := range map[string]string{
		"\x01":                                 "jubatus::server::common::mprpc::rpc_method_not_found",
		"\xcc\xc8":                             "rpc_server error: 200",
		"\xcf\xff\xff\xff\xff\xff\xff\xff\xff": "rpc_server error: 18446744073709551615",
		"\xfb":                                 "Input/output error",
		"\x92\xa1a\x01":                        `rpc_server error: ["a", 1]`,
		"\xc3":                                 "rpc_server error: true",
	} {
		if got := convertErrorForClient(&rpc.RemoteError{Object: []byte(object)}).Error(); got != want {
			t.Errorf("% x: %q, want %q", object, got, want)
		}
	}
}

func TestClassifyEnd(t *testing.T) {
	remote := func(text string) error { return &rpc.RemoteError{Object: mpack.AppendRaw(nil, text)} }
	reset := &rpc.SystemError{Errno: syscall.ECONNRESET}
	for name, test := range map[string]struct {
		err                   error
		retryable, replicated bool
		want                  attemptOutcome
	}{
		"a result":                          {nil, false, false, succeeded},
		"a later manifest":                  {remote(manifest.ErrOutdated.Error()), false, false, manifestOutdated},
		"another model, with a second copy": {remote(outcome.Misrouted.Error()), true, true, wrongModel},
		"another model, with one copy":      {remote(outcome.Misrouted.Error()), true, false, refusedForNow},
		"a server that leaves":              {remote(service.Leaving), false, false, refusedForNow},
		"a reset that can be made up for":   {reset, true, false, connectionLost},
		"a reset during the only update":    {reset, false, false, failedForGood},
		"a timeout":                         {rpc.ErrTimeout, true, true, failedForGood},
		"an error of the model":             {remote("unknown label"), true, true, failedForGood},
	} {
		if got := classifyAttempt(test.err, test.retryable, test.replicated); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}
