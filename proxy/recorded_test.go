package proxy

import (
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/outcometest"
)

func TestRecordedOutcomes(t *testing.T) {
	outcometest.Check(t, "proxy", func(err error) string {
		var treatment string
		switch {
		case outdated(err):
			treatment = "refresh"
		case replacing(err):
			treatment = "wait"
		case notExecuted(err):
			treatment = "reroute"
		case connectionFailed(err):
			treatment = "failover"
		default:
			treatment = "pass"
		}
		if notLearning(err) {
			treatment += ",read-only"
		}
		if mayHaveExecuted(err) {
			treatment += ",uncertain"
		}
		return treatment
	})
}
