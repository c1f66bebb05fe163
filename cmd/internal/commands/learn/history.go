package learn

import (
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

// checkHistory returns an error if --history names a column for which the model would keep none.
func (r *run) checkHistory() error {
	return r.known.CheckHistory(r.History, r.Undeclared || r.addr != "")
}

// hasHistory reports whether the model keeps the history of any ids.
func (r *run) hasHistory() bool { return len(r.History) > 0 || r.known.HasHistory() }

// arrange takes the rows of the test, and puts the others in the order in which they are learned.
func (r *run) arrange(t *table.Table) (examples.Order, error) {
	if r.hasHistory() && !r.keepOrder {
		if err := r.Rows.CheckEventOrder(); err != nil {
			return examples.Order{}, err
		}
	}

	// Whether all rows of a pipe arrive in time for a server is chance.
	pipeToServer := t.Pipe() && r.addr != ""
	prefersRandomOrder := r.known.Edition >= 3 || r.compare
	shuffles := prefersRandomOrder && !pipeToServer
	order, err := r.Rows.Arrange(r.keepOrder || r.hasHistory(), shuffles, r.openTests)
	order.ForHistory = r.hasHistory()
	return order, err
}
