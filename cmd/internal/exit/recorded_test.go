package exit

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/outcometest"
)

// These are the exit codes of call and bench.
func TestRecordedOutcomes(t *testing.T) {
	outcometest.Check(t, "exit", func(err error) string {
		return strconv.Itoa(Code(fmt.Errorf("train: %w", err)))
	})
}
