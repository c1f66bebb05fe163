package learner_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/learner"
)

// Predictions get their labels days and restarts later, each once.
func TestLabelsTakeDays(t *testing.T) {
	const (
		day       = 24 * time.Hour
		week      = `"label_timeout": 604800`
		converter = `"converter": {"num_rules": [{"key": "*", "type": "num"}]}`
	)
	for _, c := range []struct {
		typ, config string
		label       any
	}{
		{"classifier", `{"edition": 3, "method": "adaptive", ` + week + `}`, "billing"},
		{"regression", `{"edition": 3, "method": "adaptive", ` + week + `}`, 1.5},
		{"classifier", `{"method": "PA", ` + converter + `, ` + week + `}`, "billing"},
		{"regression", `{"method": "PA", "parameter": {"sensitivity": 0.1}, ` + converter + `, ` + week + `}`, 1.5},
	} {
		state := filepath.Join(t.TempDir(), "state")
		s := serve(t, c.typ, c.config, state, begin)
		predict := func() string {
			var answer []any
			s.decode(t, &answer, "predict", datumX)
			return answer[0].(string)
		}
		expect := func(id string, known bool, waiting, expired string) {
			t.Helper()
			_, err := s.client.CallArgs(t.Context(), "label", "", id, c.label)
			if known != (err == nil) || !known && !strings.Contains(err.Error(), "label_timeout") {
				t.Errorf("%s: label: %v", c.config, err)
			}
			if got := s.status(t); got["predictions_waiting"] != waiting || got["predictions_expired"] != expired {
				t.Errorf("%s: %s wait and %s have expired, want %s and %s", c.config, got["predictions_waiting"], got["predictions_expired"], waiting, expired)
			}
		}

		cleared := predict()
		s.decode(t, new(bool), "clear") // whose replay must not remove the later ones
		ids := []string{predict(), predict(), predict(), predict()}
		expect(ids[0], true, "3", "0")

		state = crash(t, state)
		var pass func(time.Duration)
		s, pass = serveWithClock(t, c.typ, c.config, state, begin.Add(100*day)) // the time between two runs does not count
		pass(6 * day)
		expect(cleared, false, "3", "0")
		expect(ids[0], false, "3", "0")
		expect(ids[1], true, "2", "0")
		s.stop(t)

		s, pass = serveWithClock(t, c.typ, strings.Replace(c.config, "604800", "777600", 1), state, begin.Add(200*day))
		pass(2 * day)
		expect(ids[2], true, "1", "0")
		s.stop(t)

		s = serve(t, c.typ, c.config, state, begin.Add(300*day))
		expect(ids[3], false, "0", "1")
	}
}

// Each choice counts once through restarts, with its reward or as 0.
func TestChoicesSurviveRestarts(t *testing.T) {
	const config = `{"edition": 2, "method": "adaptive", "parameter": {"reward_timeout": 86400}}`
	state := filepath.Join(t.TempDir(), "state")
	s := serve(t, "bandit", config, state, begin)
	choose := func() string {
		var answer []any
		s.decode(t, &answer, "choose", datumX)
		return answer[0].(string)
	}
	reward := func(id string) { s.decode(t, new(bool), "reward", id, 1.0) }
	expect := func(open, trials, rewards int) {
		t.Helper()
		var arms map[string][]any
		s.decode(t, &arms, "get_arms")
		got := fmt.Sprint(s.status(t)["num_open_choices"], " ", arms["a"][0], " ", arms["a"][1])
		if want := fmt.Sprint(open, trials, rewards); got != want {
			t.Fatalf("open choices, trials and rewards: %s, want %s", got, want)
		}
	}
	s.decode(t, new(bool), "register_arm", "a")
	presumed := []string{choose(), choose()}
	for range 10 {
		reward(choose())
	}
	open := []string{choose(), choose(), choose()}
	reward(open[0])
	expect(2, 13, 11)

	state = crash(t, state)
	s = serve(t, "bandit", config, state, begin.Add(time.Hour))
	expect(2, 13, 11)
	open = append(open, choose(), choose())
	reward(presumed[0])
	reward(open[1])
	reward(open[4])
	s.stop(t)

	s, pass := serveWithClock(t, "bandit", config, state, begin.Add(time.Hour))
	pass(25 * time.Hour)
	choose()
	expect(1, 17, 14)
	state = crash(t, state)
	s = serve(t, "bandit", config, state, begin.Add(26*time.Hour))
	choose()
	expect(2, 17, 14)
}

// serveWithClock is like serve. The function pass advances the clock, once the waiting predictions have begun to age.
func serveWithClock(t *testing.T, typ, config, state string, start time.Time) (s *server, pass func(time.Duration)) {
	t.Helper()
	var elapsed atomic.Int64
	s = serve(t, typ, config, state, start, func(o *learner.Options) {
		o.Now = func() time.Time { return start.Add(time.Duration(elapsed.Load())) }
	})
	return s, func(d time.Duration) {
		poll.Until(t, "the predictions age", func() bool { return s.status(t)["predictions_paused"] == "" })
		elapsed.Add(int64(d))
		s.status(t) // the store notices the time
	}
}

var datumX = []any{[]any{}, []any{[]any{"x", 1.0}}, []any{}}

// decode makes a call that must succeed.
func (s *server) decode(t *testing.T, result any, method string, args ...any) {
	t.Helper()
	answer, err := s.client.CallArgs(t.Context(), method, append([]any{""}, args...)...)
	if err == nil {
		err = msgpack.Unmarshal(answer, result)
	}
	if err != nil {
		t.Fatalf("%s: %v", method, err)
	}
}

func (s *server) status(t *testing.T) map[string]string {
	t.Helper()
	var status map[string]map[string]string
	s.decode(t, &status, "get_status")
	return status["127.0.0.1_9199"]
}
