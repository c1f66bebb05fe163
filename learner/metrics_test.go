package learner

import (
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// sized is an engine with a status and a quality.
type sized struct{ engine.Engine }

func (sized) Status(set func(key, value string)) {
	for key, value := range map[string]string{
		"num_classes": "3", "num_id_master": "10", "num_id_diff": "2", "storage": "lof", "data": "many",
	} {
		set(key, value)
	}
}

func (sized) Quality() []engine.Metric {
	return []engine.Metric{{Name: "accuracy", Value: 0.75}, {Name: "something new", Value: 1}}
}

// A model that is locked for long does not delay its metrics for long.
func TestModelFigures(t *testing.T) {
	s := &servedModel{engine: sized{}, capabilities: engine.CapabilitiesOf(sized{})}
	check := func(when string, want map[*metrics.Metric]float64) {
		t.Helper()
		got := s.currentReport().metricValues()
		for m, value := range want {
			if got[m] != value {
				t.Errorf("%s: a figure is %v, want %v", when, got[m], value)
			}
		}
		if len(got) != len(want) {
			t.Errorf("%s: %d figures, want %d", when, len(got), len(want))
		}
	}
	want := map[*metrics.Metric]float64{modelLabels: 3, modelRows: 12, qualityMetrics["accuracy"]: 0.75}

	s.Lock()
	check("locked at first", nil)
	s.Unlock()
	check("unlocked", want)
	s.Lock()
	began := time.Now()
	check("locked again", want)
	if took := time.Since(began); took < modelLockTimeout {
		t.Errorf("the figures of a locked model were read after %v", took)
	}
	s.Unlock()
	check("unlocked again", want)
}

// Status and configuration wait neither for a thread nor for the model.
func TestStatusDoesNotWait(t *testing.T) {
	r := start(t, func(o *Options) { o.Threads = 1 })
	before := r.status(t)
	r.model.Lock()
	var calls sync.WaitGroup
	for range 3 {
		client := r.dial(t)
		calls.Go(func() {
			if _, err := client.CallArgs(t.Context(), "push", "", "a", 1.0); err != nil {
				t.Error(err)
			}
		})
	}
	poll.Until(t, "calls wait", func() bool { return r.rpcServer.Threads().Waiting == 2 })
	if got := r.status(t); len(got) != len(before) {
		t.Errorf("%d keys while the model is locked, %d before", len(got), len(before))
	}
	if _, err := r.client.CallArgs(t.Context(), "get_config", ""); err != nil {
		t.Error(err)
	}
	r.model.Unlock()
	calls.Wait()
}
