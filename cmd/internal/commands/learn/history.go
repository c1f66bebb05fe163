package learn

import (
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

// checkHistory returns an error if --history names a column for which the model would not keep a history.
func (r *run) checkHistory() error {
	return r.known.CheckHistory(r.History, r.Undeclared || r.addr != "")
}

// hasHistory reports whether the model keeps the history of any ids.
func (r *run) hasHistory() bool { return len(r.History) > 0 || r.known.HasHistory() }

// arrange holds out the test rows, and puts the other rows in training order.
func (r *run) arrange(t *table.Table) (examples.Order, error) {
	if r.hasHistory() && !r.keepOrder {
		if err := r.Rows.CheckEventOrder(); err != nil {
			return examples.Order{}, err
		}
	}

	// Rows from a pipe to a server are not shuffled, because chance decides whether all of them arrive in time.
	pipeToServer := t.Pipe() && r.addr != ""
	prefersRandomOrder := r.known.Edition >= 3 || r.compare
	shuffles := prefersRandomOrder && !pipeToServer
	order, err := r.Rows.Arrange(r.keepOrder || r.hasHistory(), shuffles, r.openTests)
	order.ForHistory = r.hasHistory()
	return order, err
}
