package compat

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// caller is an RPC client, or the RPC server of a node in this process.
type caller interface {
	Call(ctx context.Context, method string, params []byte) ([]byte, error)
}

func dial(t testing.TB, addr string) caller {
	t.Helper()
	c, err := rpc.Dial(t.Context(), addr, deadline)
	check(t, err)
	t.Cleanup(c.Close)
	return c
}

// exchange is a call with the result that a release returned.
type exchange struct {
	Method string          `json:"method"`
	Params json.RawMessage `json:"params"`
	// Result is empty if the call failed, or if its result varies between runs.
	Result json.RawMessage `json:"result,omitempty"`
}

// callsFile is the name of the list of exchanges in a fixture.
const callsFile = "calls.json"

func newExchange(t testing.TB, method string, params ...any) exchange {
	t.Helper()
	text, err := json.Marshal(params)
	check(t, err)
	return exchange{Method: method, Params: text}
}

// send makes the call and returns its result as JSON.
func (e exchange) send(ctx context.Context, c caller) (json.RawMessage, error) {
	params, err := jsonwire.AppendAny(nil, e.Params)
	if err != nil {
		return nil, err
	}
	result, err := c.Call(ctx, e.Method, params)
	if err != nil {
		return nil, err
	}
	return toJSON(result)
}

func toJSON(object []byte) (json.RawMessage, error) {
	r := mpack.NewReader(object)
	return jsonwire.AppendText(nil, &r)
}

// call makes a call that must succeed, and decodes its result.
func call[T any](t testing.TB, c caller, method string, params ...any) T {
	t.Helper()
	return result[T](t, c, newExchange(t, method, params...))
}

// result is call for an exchange.
func result[T any](t testing.TB, c caller, e exchange) (decoded T) {
	t.Helper()
	text, err := e.send(t.Context(), c)
	check(t, err)
	check(t, json.Unmarshal(text, &decoded))
	return decoded
}

func readCalls(t testing.TB, dir string) (calls []exchange) {
	t.Helper()
	readJSON(t, &calls, dir, callsFile)
	return calls
}

// expectAnswers makes the calls that are stored in dir, and compares the results.
func expectAnswers(t testing.TB, c caller, dir string) {
	t.Helper()
	expectResults(t, c, readCalls(t, dir), func(string) bool { return true })
}

// expectResults makes calls. Those with a result must succeed, and return it if their method is exact.
func expectResults(t testing.TB, c caller, calls []exchange, exact func(method string) bool) {
	t.Helper()
	compared := 0
	for i, e := range calls {
		got, err := e.send(t.Context(), c)
		if e.Result == nil {
			continue
		}
		if err != nil {
			t.Fatalf("call %d, %s%s: %v", i, e.Method, e.Params, err)
		}
		if !exact(e.Method) {
			continue
		}
		if diff := difference(t, e.Result, got); diff != "" {
			t.Fatalf("call %d, %s%s (-release +now):\n%s", i, e.Method, e.Params, diff)
		}
		compared++
	}
	if compared == 0 {
		t.Fatal("the fixture has no results")
	}
}
