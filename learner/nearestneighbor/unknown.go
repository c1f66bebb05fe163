package nearestneighbor

import (
	"fmt"
	"log/slog"
	"sync"

	"github.com/jubatus/jubatus-go/internal/wire/outcome"
)

var errNoSharedColumn = fmt.Errorf("%w to the model, or their values are missing or of another kind than in the rows; "+
	"get_columns lists the rows' keys and kinds", outcome.UnknownKeys)

// unknownQueries reports queries that share no column with the rows. They fail only
// with the parameter strict. Otherwise they find nothing.
type unknownQueries struct {
	strict bool
	log    *slog.Logger // may be nil
	warned sync.Once
}

func (u *unknownQueries) report() error {
	switch {
	case u.strict:
		return errNoSharedColumn
	case u.log != nil:
		u.warned.Do(func() {
			u.log.Warn(fmt.Sprintf(`a query has found nothing: %v. With "parameter": {"strict": true}, such queries fail`, errNoSharedColumn))
		})
	}
	return nil
}
