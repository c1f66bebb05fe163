package client

import (
	"errors"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/outcometest"
	"github.com/jubatus/jubatus-go/rpc"
)

func TestRecordedOutcomes(t *testing.T) {
	outcometest.Check(t, "go", func(err error) string {
		treatment := "error"
		switch explained := new(network).Explain(err); {
		case errors.Is(explained, rpc.ErrTimeout):
			treatment = "ErrTimeout"
		case errors.Is(explained, rpc.ErrClosed):
			treatment = "ErrClosed"
		}
		switch {
		case worthRetrying(err, false):
			return treatment + ",retry"
		case worthRetrying(err, true):
			return treatment + ",retry query"
		}
		return treatment
	})
}
