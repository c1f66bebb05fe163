package learner

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/learner/engines/classifier"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// BenchmarkGoalSkew compares calls of classify with and without the watcher. They have no network, which would hide its cost.
func BenchmarkGoalSkew(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 1))
	params := func(rows int, labeled bool) []byte {
		p := mpack.AppendArrayHeader(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), ""), rows)
		for range rows {
			var d datum.Datum
			for i := range 8 {
				d.AddNum(fmt.Sprint("number", i), r.NormFloat64())
				d.AddString(fmt.Sprint("category", i), fmt.Sprint("v", r.IntN(20)))
			}
			if labeled {
				p = mpack.AppendRaw(mpack.AppendArrayHeader(p, 2), fmt.Sprint(d.Nums[0].Value*d.Nums[1].Value > 0))
			}
			p = d.Append(p)
		}
		return p
	}

	s, err := New(Options{Type: "classifier"}, classifier.New)
	if err == nil {
		err = s.Open(`{"edition": 3, "method": "adaptive"}`)
	}
	if err != nil {
		b.Fatal(err)
	}
	call := func(method string, params []byte, times int) {
		for range times {
			if _, err := s.rpcServer.Call(b.Context(), method, params); err != nil {
				b.Fatal(err)
			}
		}
	}
	call("train", params(2000, true), 1)

	handler := s.handlers["classify"]
	unwatched := *handler
	classify, _ := s.service.Method("classify")
	watched := s.skew.recordQueries(classify, unwatched)
	defer s.skew.start()()

	for _, rows := range []int{1, 100, 1000} {
		queries := params(rows, false)
		goal.Ratio(b, fmt.Sprintf("classify of %d rows with the watcher, relative to without", rows), 501, func(int) {
			*handler = unwatched
			call("classify", queries, 1000/rows)
		}, func(int) {
			*handler = watched
			call("classify", queries, 1000/rows)
		}, 1.025) // the median leaves out the comparisons, which take up to 0.5 % of a processor
	}
}
