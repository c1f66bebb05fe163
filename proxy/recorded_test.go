package proxy

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/outcometest"
)

func TestRecordedOutcomes(t *testing.T) {
	outcometest.Check(t, "proxy", func(err error) string {
		var treatment string
		switch {
		case isOutdatedManifestError(err):
			treatment = "refresh"
		case isModelBeingReplacedError(err):
			treatment = "wait"
		case isNotExecutedError(err):
			treatment = "reroute"
		case isConnectionError(err):
			treatment = "failover"
		default:
			treatment = "pass"
		}
		if isJournalError(err) {
			treatment += ",read-only"
		}
		if mayHaveExecuted(err) {
			treatment += ",uncertain"
		}
		return treatment
	})
}
