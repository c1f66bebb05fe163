package call

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/outcometest"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// These are the exit codes of call and bench.
func TestRecordedExitCodes(t *testing.T) {
	outcometest.Check(t, "exit", func(err error) string {
		return strconv.Itoa(outcome.Of(fmt.Errorf("train: %w", err)).Exit)
	})
}
