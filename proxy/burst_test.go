package proxy

import (
	"context"
	"maps"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

func TestDocumentsGoToOneServerIfAllCanAddUpCounts(t *testing.T) {
	for name, test := range map[string]struct {
		oneSpreads, refuse bool
		want               map[string]int // calls by method
	}{
		"all can":         {want: map[string]int{"count_documents": 1, "get_result": 1}},
		"one cannot":      {oneSpreads: true, want: map[string]int{"add_documents": 3, "get_result": 2}},
		"outdated report": {refuse: true, want: map[string]int{"count_documents": 1, "add_documents": 3, "get_result": 1}},
	} {
		t.Run(name, func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) {
				_, client, servers, _ := setup(t, "burst", 3)
				var mu sync.Mutex
				calls := map[string]int{}
				for i, s := range servers {
					report := workload.Report{AlwaysSpread: test.oneSpreads && i == 0}
					s.srv.HandleProbe(workload.Method, func(context.Context) uint64 { return report.Encode() })
					s.does(func(method string, _ []byte) ([]byte, error) {
						mu.Lock()
						defer mu.Unlock()
						calls[method]++
						if test.refuse && method == "count_documents" {
							return nil, rpc.ErrMethodNotFound
						}
						return []byte{1}, nil
					})
				}

				answers(t, client, waitLimit, "add_documents", "c", []any{})
				answers(t, client, waitLimit, "get_result", "c", "keyword")
				synctest.Wait()
				mu.Lock()
				defer mu.Unlock()
				if !maps.Equal(calls, test.want) {
					t.Errorf("the servers have got %v, want %v", calls, test.want)
				}
			})
		})
	}
}
