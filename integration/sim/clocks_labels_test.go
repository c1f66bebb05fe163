package sim

import (
	"fmt"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
)

const labelTimeout = 8 * time.Minute

// labeling is a workload that makes predictions, and later gives every other one a label of its own. The model must
// learn these labels, and the default for the rest.
type labeling struct {
	*clockSchedule
	predictions []*prediction // of this round
	failures    int64         // calls of predict in this round that have failed, but may have been executed
	defaults    int64         // that the model had learned at the last comparison
}

type prediction struct {
	id, label string // label is empty if it gets none
	at        time.Time
	labeled   bool // whether a call of label has succeeded
	tried     bool // whether one has failed, but may have been executed
}

// withDefaultLabel configures a classifier that learns "no" for predictions without a label.
func (s *clockSchedule) withDefaultLabel() {
	s.engine.configs[0] = fmt.Sprintf(`{"label_timeout":%v,"default_label":"no","method":"perceptron",%s}`, labelTimeout.Seconds(), converter)
	s.configure(s.admin)

	// The oracle of TestSchedules knows nothing of these labels, so comparisons only wait for answers.
	s.engine.read = func(c client, _ []string) (map[string]int64, error) {
		_, err := c.get("get_labels")
		return map[string]int64{}, err
	}
}

func labelLate(s *clockSchedule) workload {
	s.withDefaultLabel()
	s.startSome()
	return &labeling{clockSchedule: s}
}

func (s *clockSchedule) predictAt(addr string) (id string, err error) {
	answer, err := s.at(addr).get("predict", numbers("x"))
	if err != nil {
		return "", err
	}
	return answer.(goldentest.List)[0].(string), nil
}

func (l *labeling) call() {
	for i := range 4 {
		p := &prediction{at: time.Now()}
		var err error
		p.id, err = l.predictAt(proxyAddr)
		l.note("predict %s: %s", p.id, outcome(err))
		if err != nil {
			l.failures++
			continue
		}
		if i%2 == 0 {
			p.label = p.id
		}
		l.predictions = append(l.predictions, p)
	}

	for _, p := range l.predictions {
		if l.random.IntN(4) == 0 {
			l.send(p) // which can fail while the server with the prediction is away
		}
	}
}

// send gives a prediction its label, if it lacks that.
func (l *labeling) send(p *prediction) {
	if p.label == "" || p.labeled {
		return
	}
	_, err := l.at(proxyAddr).get("label", p.id, p.label)
	l.note("label %s: %s", p.id, outcome(err))
	p.labeled = err == nil

	// Other errors leave open whether the label has arrived.
	refused := err != nil && strings.Contains(err.Error(), "it has its label already")
	p.tried = p.tried || err != nil && !refused
}

func (l *labeling) judge() {
	l.compare()
	for _, p := range l.predictions {
		l.send(p)
		late := time.Since(p.at) > labelTimeout-time.Minute
		if p.label != "" && !p.labeled && !p.tried && !late {
			l.t.Errorf("the label of %s is refused", p.id)
		}
	}
	time.Sleep(labelTimeout + 10*time.Second)
	counts, err := listing("get_labels")(l.at(proxyAddr), nil)
	check(l.t, err)

	var unlabeled int64
	for _, p := range l.predictions {
		n := counts[p.id]
		if n > 1 || n == 0 && p.labeled {
			l.t.Errorf("the label of %s was learned %d times", p.id, n)
		}
		unlabeled += 1 - n
	}
	if got := counts["no"] - l.defaults; got < unlabeled || got > unlabeled+l.failures {
		l.t.Errorf("the default was learned %d times, want %d to %d", got, unlabeled, unlabeled+l.failures)
	}

	l.predictions, l.failures, l.defaults = nil, 0, counts["no"]
}
