package cluster

import (
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/addresses"
	"github.com/jubatus/jubatus-go/coord/ensemble"
)

// A lost address explains other problems, but does not make a check fail.
func TestReportOfLostAddress(t *testing.T) {
	loss := &addresses.Loss{What: "lost", Advice: "restart:", Commands: []string{"jubatus up"}}
	silent := []ensemble.Problem{{What: "silent", Do: "wait"}}
	for _, test := range []struct {
		loss     *addresses.Loss
		problems []ensemble.Problem
		want     string
	}{
		{nil, nil, "nothing is wrong\n"},
		{loss, nil, "nothing is wrong\nwarning: lost\n    restart:\n        jubatus up\n"},
		{loss, silent, "lost\n    restart:\n        jubatus up\nsilent\n    wait\n"},
	} {
		if got := checkReport(withLoss(test.loss, test.problems, nil)); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}
