package model

import (
	"cmp"
	"context"
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file compares the columns of a new configuration with those of a running model, which can differ from the stored ones.

// checkColumns fails if a model that is to be kept has learned a column with another kind than the next configuration declares.
// It returns the columns whose next declarations will not apply. stored is the configuration for a model that does not answer.
func (u *update) checkColumns(stored string) (unapplied []string, err error) {
	text, columns := u.readColumns()
	present, err := config.Parse([]byte(cmp.Or(text, stored)))
	if err != nil {
		return nil, err
	}

	if keys := declared.Conflicts(u.model.Type, present, u.next); len(keys) > 0 {
		err = fmt.Errorf("the model has learned %s with other declarations, which its method get_config returns", display.Some(keys))
	} else if columns != nil {
		err = declared.Misfits(declared.Added(u.model.Type, present, u.next), columns)
	}
	if err != nil {
		return nil, fmt.Errorf("nothing was changed, because %w. To begin empty with the new configuration, call the method clear first", err)
	}
	return declared.Unapplied(u.next, present, declared.AcceptsGuesses(u.model.Type, u.next)), nil
}

// readColumns returns a server's results of get_config and get_columns. They are empty if no server has them: an update is also the
// repair of a model whose servers do not start.
func (u *update) readColumns() (text string, columns []byte) {
	ctx, cancel := context.WithTimeout(u.ctx, fleet.RequestLimit)
	defer cancel()

	servers, _ := coord.FetchNodes(ctx, u.c, coord.ActivesPath(u.model.Type, u.model.cluster))
	for _, server := range servers {
		result, err := u.network.Call(ctx, server.Addr(), "get_config", "")
		if err == nil {
			columns, _ = u.network.Call(ctx, server.Addr(), "get_columns", "")
			return mpack.Decode(new(mpack.NewReader(result))).String(), columns
		}
	}
	return "", nil
}

// warnOfUnapplied warns that the model keeps its own declarations of the given columns.
func (u *update) warnOfUnapplied(keys []string) {
	if len(keys) > 0 {
		u.warn(fmt.Sprintf(`the model keeps its own declarations of %s. To change one, declare it with "guessed": false. `+
			"A column that the model has learned can become ignored, but get no other kind (docs/editions.md)", display.Some(keys)))
	}
}
