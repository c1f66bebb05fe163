package call

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/outcometest"
)

func TestRecordedOutcomes(t *testing.T) {
	outcometest.Check(t, "call", func(err error) string {
		update := stream{request: request{method: "train", named: true}}
		query := stream{request: request{method: "classify", named: true}}
		code := string(codeOf(err))
		switch {
		case update.retryable(err):
			return code + ",retry"
		case query.retryable(err):
			return code + ",retry query"
		}
		return code
	})
}
