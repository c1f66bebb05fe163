package workload

import (
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/rpc/service"
)

func TestClassOf(t *testing.T) {
	got := map[string]Class{}
	for _, s := range service.Services() {
		for _, m := range append(service.Common(), s.Methods...) {
			if class := ClassOf(s, &m); class != Other && s.Type != "classifier" {
				got[s.Type+"."+m.Name] = class
			}
		}
	}

	want := map[string]Class{
		"anomaly.add_bulk": Update, "regression.train": Update, "regression.label": Update, "regression.predict": Prediction,
		"bandit.choose": Choice, "bandit.choose_among": Choice, "bandit.reward": Update, "bandit.train": Update,
		"regression.estimate": Query, "regression.explain": Query, "regression.get_columns": Query, "regression.get_example": Query,
		"regression.estimate_quantiles": Query,

		"burst.count_documents": Update, "burst.get_result": Query, "burst.get_result_at": Query,
		"burst.get_all_bursted_results": Query, "burst.get_all_bursted_results_at": Query,
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestReportEncoding(t *testing.T) {
	const longest = timeMask * time.Millisecond
	for _, r := range []Report{{}, {AlwaysSpread: true, Learning: longest}, {Crowded: true, Querying: longest}, {Learning: time.Second},
		{SeveralSources: true}} {
		if got := Decode(r.Encode()); got != r {
			t.Errorf("got %+v, want %+v", got, r)
		}
	}

	if n := (Report{}).Encode(); n != 1<<62 {
		t.Errorf("an empty report is %#x, want only the bit that proxies of release 1.10.0 require", n)
	}

	wrapped := Report{Learning: longest + 2*time.Millisecond}
	if got := Decode(wrapped.Encode()); got != (Report{Learning: time.Millisecond}) {
		t.Errorf("a time beyond the limit gives %+v", got)
	}
}

func TestMeter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMeter()
		time.Sleep(300 * 24 * time.Hour) // longer than the state's times can be

		for i, step := range []struct {
			do    func()
			total time.Duration // a second later
		}{{m.Begin, time.Second}, {m.Begin, 3 * time.Second}, {m.End, 4 * time.Second}, {m.End, 4 * time.Second}} {
			step.do()
			time.Sleep(time.Second)
			if got := m.Total(); got != step.total {
				t.Errorf("step %d: got %v, want %v", i, got, step.total)
			}
		}
	})
}
