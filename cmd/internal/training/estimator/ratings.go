package estimator

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// UpdateRow sends a recommender some ratings of a user, which are numbers. Each of them was a row of a table. The error
// may be that of an earlier call.
func (p *Pipeline) UpdateRow(ctx context.Context, user string, ratings client.Datum) error {
	m, rows := p.model, len(ratings)
	done := func(_ []byte, err error) error {
		m.sent.add(rows, err)
		if err != nil {
			return fmt.Errorf("the user %q: %w", display.Cut(user, 40), err)
		}
		return nil
	}
	if !m.Remote {
		return done(nil, m.Recommender(m.name).UpdateRow(ctx, user, ratings))
	}

	var d datum.Datum
	for _, item := range slices.Sorted(maps.Keys(ratings)) {
		d.AddNum(item, ratings[item].(float64))
	}
	params := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 3), m.name)
	params = d.Append(mpack.AppendRaw(params, user))
	p.Send(ctx, RowUpdate{Method: "update_row", Params: params, Done: done})
	return p.err
}
