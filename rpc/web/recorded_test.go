package web

import (
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/outcometest"
)

func TestRecordedOutcomes(t *testing.T) {
	outcometest.Check(t, "http", func(err error) string {
		e := explain(err, "train")
		return fmt.Sprint(e.status, " ", e.Code)
	})
}
