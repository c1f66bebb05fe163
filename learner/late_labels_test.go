package learner_test

import (
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// report makes n predictions, and labels every tenth one. It returns the id of the first.
func (s *server) report(t *testing.T, n int, label any) (first string) {
	t.Helper()
	for i := range n {
		var answer []any
		s.decode(t, &answer, "predict", datumX)
		if i%10 == 0 {
			s.decode(t, new(any), "label", answer[0], label)
		}
		if i == 0 {
			first = answer[0].(string)
		}
	}
	return first
}

func (s *server) awaitLabels(t *testing.T, want map[string]int) {
	t.Helper()
	poll.Until(t, "no prediction waits", func() bool { return s.status(t)["predictions_waiting"] == "0" })
	var labels map[string]int
	s.decode(t, &labels, "get_labels")
	if !maps.Equal(labels, want) {
		t.Errorf("learned %v, want %v", labels, want)
	}
}

func TestDefaultLabel(t *testing.T) {
	t.Parallel()
	for _, method := range []string{`"edition": 3, "method": "adaptive"`, `"method": "PA", "converter": "auto"`} {
		config, state := `{`+method+`, "default_label": "no"}`, filepath.Join(t.TempDir(), "state")
		s := serve(t, "classifier", config, state, begin)
		id := s.report(t, 100, "yes")
		if _, err := s.client.CallArgs(t.Context(), "label", "", id, "yes"); !outcome.Has(err, outcome.NoPrediction) {
			t.Errorf("a second label: %v", err)
		}
		var labels map[string]int
		s.decode(t, &labels, "get_labels")
		if len(labels) > 0 {
			t.Errorf("%v are learned before their time", labels)
		}
		unlearned := crash(t, state)

		state = crash(t, state)
		s, pass := serveWithClock(t, "classifier", config, state, later)
		pass(time.Hour)
		s.awaitLabels(t, map[string]int{"yes": 10, "no": 90})
		s.stop(t)
		serve(t, "classifier", config, state, later).awaitLabels(t, map[string]int{"yes": 10, "no": 90})

		// The labels were acknowledged, so they count even without the default.
		s, pass = serveWithClock(t, "classifier", `{`+method+`}`, unlearned, later)
		pass(time.Hour)
		s.awaitLabels(t, map[string]int{"yes": 10})
	}
}

func TestDefaultValueInProcess(t *testing.T) {
	now := begin
	m, err := embedded.Open(embedded.Config{Type: "regression", Text: `{"edition": 3, "method": "adaptive", "default_label": 0}`, Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	model, row := m.Regression(""), client.Datum{"ad": "a"}
	for i := range 2000 {
		p, err := model.Predict(t.Context(), row)
		if err == nil && i%10 == 0 {
			_, err = model.Label(t.Context(), p.ID, 50)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	now = later
	if values, err := model.Estimate(t.Context(), row); err != nil || values[0] < 3 || values[0] > 7 {
		t.Errorf("a mean of 5 is estimated as %v, %v", values, err)
	}
}

func TestOneSidedLabelsWarn(t *testing.T) {
	for second, warns := range map[string]bool{"yes": true, "no": false} {
		s, pass := serveWithClock(t, "classifier", `{"edition": 3, "method": "adaptive"}`, "", begin)
		s.report(t, 200, "yes")
		s.report(t, 10, second)
		pass(2 * time.Hour)
		s.report(t, 10, "yes")
		s.stop(t)
		if got := strings.Contains(s.log.String(), `set \"default_label\"`); got != warns {
			t.Errorf("with a label %s, the log is:\n%s", second, &s.log)
		}
	}
}
