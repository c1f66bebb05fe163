package estimator

import (
	"context"
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestFailureOf(t *testing.T) {
	remote := func(text string) error { return &rpc.RemoteError{Object: mpack.AppendRaw(nil, text)} }
	for want, all := range map[Failure][]error{
		Refused: {
			remote("x is too large: 1e+200 is beyond ±1e+50"),
			remote(`rpc_server error: "the vector "connection closed" has 3 numbers, but all earlier ones had 2"`),
			remote("not enough memory for the request: requests and replies together may have 1 MB (option --memory); send less at a time"),
		},
		Unavailable: {
			&rpc.CallError{Kind: rpc.ErrConnect}, ErrUntrained, remote("no server found: ads"), remote("the server is restoring its model"),
			remote(`rpc_server error: "the model has 9 MB, and may have 8 (--max_model): data must be deleted before it can learn more"`),
			remote("the server learns nothing at present: no space left on device; the call was not executed"),
			remote("not enough memory for the request: requests and replies together may have 1 MB (option --memory); try again later"),
		},
		Uncertain: {
			&rpc.CallError{Kind: rpc.ErrClosed}, context.DeadlineExceeded, remote("request timed out"),
			remote("connect error in proxy; the call may have been executed"), remote("the server learns nothing at present: no space left on device"),
			remote("failed to add ID 7 (connection closed): 10.0.0.1:9199"),
		},
		Fatal: {remote("access denied: train needs the role write"), remote(`there is no model "ads"; jubatus model list shows their names`), rpc.ErrMethodNotFound},
	} {
		for _, err := range all {
			if got := FailureOf(fmt.Errorf("classifier.train: %w", err)); got != want {
				t.Errorf("%v: got %d, want %d", err, got, want)
			}
		}
	}
}
