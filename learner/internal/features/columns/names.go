package columns

import (
	"log/slog"

	"github.com/jubatus/jubatus-go/internal/colname"
)

// nameWatch warns once of each learned column whose name the model misreads.
type nameWatch struct {
	model  colname.Model
	log    *slog.Logger
	warned map[string]bool
}

// WatchNames makes the converter auto warn of the names that a model misreads. state is the converter's, which has no table
// in edition 1. It must be called before the converter is used.
func WatchNames(state any, model colname.Model, log *slog.Logger) {
	s, hasTable := state.(interface{ Table() *Table })
	if hasTable && !s.Table().literal && log != nil {
		s.Table().names = &nameWatch{model: model, log: log, warned: map[string]bool{}}
	}
}

func (w *nameWatch) check(cells []Cell) {
	const most = 10 // warnings
	for i := 0; i < len(cells) && len(w.warned) < most; i++ {
		c := &cells[i]
		if part := w.model.Misread(c.Key, c.Kind); part != "" && !w.warned[string(c.Key)] {
			w.warned[string(c.Key)] = true
			w.log.Warn(colname.Warning(string(c.Key), part))
		}
	}
}
