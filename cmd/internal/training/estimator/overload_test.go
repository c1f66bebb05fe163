package estimator

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/retry"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// failing is a transport whose first calls fail.
type failing struct {
	client.Transport
	err   error
	calls int
}

func (f *failing) Call(context.Context, string, []byte, bool) ([]byte, error) {
	f.calls++
	if f.calls < 3 {
		return nil, f.err
	}
	return nil, nil
}

// An update is sent again only if an overloaded server has not executed it.
func TestOverloadedServer(t *testing.T) {
	for kind, want := range map[*outcome.Kind]int{outcome.RequestBusy: 3, outcome.ResultBusy: 1, outcome.NoServer: 1} {
		synctest.Test(t, func(t *testing.T) {
			server := &failing{err: kind}
			_, err := limited{server, retry.Policy{Limit: time.Minute}}.Call(t.Context(), "train", nil, false)
			if server.calls != want || (err == nil) != (want == 3) {
				t.Errorf("%v: %d calls, %v", kind, server.calls, err)
			}
		})
	}
}
