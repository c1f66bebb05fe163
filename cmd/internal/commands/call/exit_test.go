package call

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/outcometest"
	"github.com/jubatus/jubatus-go/internal/wire/outcome"
)

// These are the exit codes of call and bench.
func TestRecordedExitCodes(t *testing.T) {
	outcometest.Check(t, "exit", func(err error) string {
		return strconv.Itoa(outcome.Of(fmt.Errorf("train: %w", err)).Exit)
	})
}
