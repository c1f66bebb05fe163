package estimator

import (
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/outcometest"
)

func TestRecordedOutcomes(t *testing.T) {
	outcometest.Check(t, "kafka", func(err error) string {
		names := map[Failure]string{Refused: "reject", Unavailable: "wait", Uncertain: "warn,wait", Fatal: "stop"}
		return names[FailureOf(fmt.Errorf("classifier.train: %w", err))]
	})
}
