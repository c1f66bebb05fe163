package retry

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/rpc/outcome"
)

func TestDo(t *testing.T) {
	stopped := make(chan struct{})
	close(stopped)
	patient := Policy{Limit: time.Minute}
	for name, test := range map[string]struct {
		policy     Policy
		idempotent bool
		err        error
		attempts   int
	}{
		"a refused update":   {patient, false, outcome.RequestBusy, 6},
		"an executed update": {patient, false, outcome.ResultBusy, 1},
		"an executed query":  {patient, true, outcome.ResultBusy, 6},
		"wrong data":         {patient, true, outcome.Failed, 1},
		"an unwanted kind":   {patient, true, outcome.NoServer, 1},
		"the limit":          {Policy{Limit: time.Second}, false, outcome.RequestBusy, 4},
		"the zero value":     {Policy{}, false, outcome.RequestBusy, 1},
		"a signal":           {Policy{Limit: time.Minute, Stop: stopped}, false, outcome.RequestBusy, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			attempts := 0
			wanted := func(k *outcome.Kind) bool { return k != outcome.NoServer }
			_, err := test.policy.Do(t.Context(), test.idempotent, wanted, func() ([]byte, error) {
				attempts++
				if attempts == 6 {
					return nil, nil
				}
				return nil, test.err
			})
			if attempts != test.attempts || (err == nil) != (attempts == 6) {
				t.Errorf("%s: %d attempts, %v", name, attempts, err)
			}
		})
	}
}
