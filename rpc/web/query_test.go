package web

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/activity"
	cluster "github.com/jubatus/jubatus-go/rpc/web/overview"
)

// A redacted view says what is wrong, but quotes no error, because that could have a row.
func TestRedactView(t *testing.T) {
	const crash = `exit status 2: panic: the key "SECRET"`
	model := activity.Cluster{Type: "stat", Name: "x"}
	view := cluster.View{
		Log:        []cluster.Line{{Line: activity.Line{Text: crash}}},
		Problem:    "the server does not start: " + crash,
		Conditions: []activity.Condition{{What: "the server does not start: " + crash}},
		Processes:  []cluster.Process{{Error: "SECRET", Metrics: activity.Metrics{Children: []activity.Child{{Reason: crash}}}}},
		Risks: []activity.Risk{
			{Cluster: model, Cost: activity.CostFault, What: "stat/x: a:1 has withdrawn: " + crash},
			{Cluster: model, Cost: activity.CostFault, What: "stat/x: a:1 cannot reach b:1 (error: SECRET)"},
			{Cost: activity.CostFault, What: "the warnings are not known: " + crash},
			{Cluster: model, Cost: activity.CostModel, What: "it runs on no other machine: its updates have only one copy"},
		},
	}

	redactView(&view)
	text, err := json.Marshal(view)
	if err != nil || strings.Contains(string(text), "SECRET") {
		t.Errorf("the view is %s, %v", text, err)
	}
	for _, kept := range []string{"the server does not start", "stat/x: a:1 has withdrawn", "stat/x: a:1 cannot reach b:1", "only one copy"} {
		if !strings.Contains(string(text), kept+`"`) {
			t.Errorf("the view lacks %q: %s", kept, text)
		}
	}
}
