package estimator

import (
	"runtime"
	"testing"
)

func TestPredictionFlow(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(16))
	for _, typ := range Types {
		if f := (&Model{Type: typ}).PredictionFlow(); f.Ordered || f.Tasks <= 16 || f.Bytes == 0 {
			t.Errorf("a local %s has %+v", typ, f)
		}
		if f := (&Model{Type: typ, Remote: true, servers: 1}).PredictionFlow(); f.Tasks >= 16 || f.Bytes == 0 {
			t.Errorf("the load on a %s server depends on the client's processors: %+v", typ, f)
		}
	}

	if f := (&Model{Type: "anomaly", Scoring: Scoring{Learn: true}}).PredictionFlow(); !f.Ordered {
		t.Errorf("a detector that learns has %+v", f)
	}
}
