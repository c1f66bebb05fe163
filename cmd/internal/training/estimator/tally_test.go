package estimator

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// endingWith is a transport whose calls all end with one error, or succeed.
type endingWith struct{ err error }

func (e *endingWith) Call(context.Context, string, []byte, bool) ([]byte, error) { return nil, e.err }
func (*endingWith) Close()                                                       {}

func TestErrorSaysHowManyRowsWereLearned(t *testing.T) {
	server := &endingWith{}
	m := &Model{Client: client.New(server), Type: "classifier", Remote: true}
	if got := m.WithTally(rpc.ErrClosed); got.Error() != rpc.ErrClosed.Error() {
		t.Errorf("before the first row: %v", got)
	}

	// In a cluster, another server can learn a batch after one has failed.
	for _, result := range []error{nil, nil, rpc.ErrClosed, outcome.NoServer, nil} {
		server.err = result
		if err := m.Learn(t.Context(), make([]examples.Example, 500)); !errors.Is(err, result) {
			t.Fatalf("got %v, want %v", err, result)
		}
	}

	got := m.WithTally(rpc.ErrClosed)
	if !errors.Is(got, rpc.ErrClosed) || !strings.HasSuffix(got.Error(), "rows learned: 1,500; uncertain: 500") {
		t.Errorf("got %v", got)
	}
}
