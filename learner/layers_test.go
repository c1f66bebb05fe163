package learner

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

// numberParams returns the params of train or classify for some rows with one column.
func numberParams(rows int, labeled bool, column string) []byte {
	params := mpack.AppendArrayHeader(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), "test"), rows)
	for row := range rows {
		if labeled {
			params = mpack.AppendRaw(mpack.AppendArrayHeader(params, 2), []string{"even", "odd"}[row%2])
		}
		var d datum.Datum
		d.AddNum(column, float64(row))
		params = d.Append(params)
	}
	return params
}

// A model answers examples to be compared with its challenger. These are no queries of clients, and cause no warning of skew.
func TestScoringIsNoQuery(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		const rows = 300
		r := startMember(t, newService(t, `{"edition": 3, "method": "adaptive"}`))
		call := func(method string, params []byte) []byte {
			result, err := r.client.Call(t.Context(), method, params)
			if err != nil {
				t.Fatal(err)
			}
			return result
		}
		warnings := func() int {
			r.skew.watcher.Update()
			return len(r.skew.watcher.Findings())
		}

		call("train", numberParams(5*rows, true, "usual"))

		report, _ := trial.Split(call("train", trial.Request{Limit: rows}.AddTo(numberParams(rows, true, "other"))))
		if n := warnings(); len(report.Scores) != rows || n > 0 {
			t.Errorf("%d scores have caused %d warnings", len(report.Scores), n)
		}

		call("classify", numberParams(rows, false, "other"))
		if warnings() == 0 {
			t.Error("the same rows cause no warning as queries either")
		}
	})
}
