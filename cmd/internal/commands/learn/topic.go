package learn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/retry"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/kafka"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/ratings"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// joinGCPercent makes a consumer collect its garbage earlier than usual, because its outcomes are most of its memory.
const joinGCPercent = 40

// consume trains a server with the records of a topic, until a signal arrives.
func (r *run) consume(c *cli.Context, server connect.Server) error {
	for _, flag := range []string{"test", "out", "force", "format"} {
		if c.IsSet(flag) {
			return fmt.Errorf("--%s is not for a topic with --server, which has no end and no report", flag)
		}
	}
	if r.ratings.Time != "" {
		return errors.New("--time cannot sort a topic with --server, which has no end: its records are learned in their order")
	}
	if r.join.Outcomes != "" && os.Getenv("GOGC") == "" {
		debug.SetGCPercent(joinGCPercent)
	}
	r.topic.DefaultGroup("learn", cmp.Or(r.name, r.addr))
	t := &trainer{run: r, server: server}
	err := r.topic.Consume(r.reading, t, progress.NewLine(r.diag))
	if t.model != nil {
		t.model.Close()
	}
	return err
}

// trainer is the kafka.Job that trains a server.
type trainer struct {
	*run
	server connect.Server
	model  *estimator.Model

	raters *ratings.Reader  // replaces Rows for a recommender
	rated  []ratings.Rating // the ratings for the next call

	encoded []byte // the examples for the next call
	count   int    // the number of examples in encoded
	params  []byte // a reused buffer for the call's arguments
}

// Connect implements kafka.Job.
func (t *trainer) Connect(ctx context.Context) (p kafka.Plan, err error) {
	if t.model == nil {
		if t.model, err = estimator.Dial(ctx, t.addr, t.name, retry.Policy{}, t.server.Apply); err != nil {
			return p, err
		}
	}
	if err := t.adopt(t.model); err != nil {
		return p, err
	}
	if t.Server == examples.NearestNeighbor {
		return p, errNeighborsOfTopic
	}
	if t.known, err = t.model.Knowledge(ctx); err != nil {
		return p, err
	}
	if err := cmp.Or(t.checkNGrams(), t.checkHistory(), t.checkIgnored(t.Ignore)); err != nil {
		return p, err
	}
	if p.Input = t.input; p.Input.Missing == nil {
		p.Input.Missing = t.known.Missing()
	}
	p.Input.OnNA = t.withNA.add
	p.Input.Record.Forms = t.known.Forms()
	if t.Server == recommender {
		if t.ratings.User == "" || t.ratings.Item == "" {
			return p, errNoRatings
		}
		p.Required = []string{t.ratings.User, t.ratings.Item, t.ratings.Rating}
		// Repeats stays false, because the model recognizes a resent record by its source and offset, if it stores positions.
		_, err := t.model.Recommender(t.name).RecommendFromDatum(ctx, client.Datum{}, 0) // fails unless the recommender's method is "items"
		return p, err
	}
	label, weight := t.known.Given()
	if t.Label = cmp.Or(t.Label, label); t.Label == "" && examples.Supervised(t.Server) {
		return p, errors.New("--label COLUMN is needed: which column is to be predicted?")
	}
	p.Required, p.Optional = []string{t.Label}, slices.Concat(t.Text, t.Numbers, t.Ignore, []string{cmp.Or(t.Weight, weight)})
	p.Singly, p.Repeats = t.Server == "anomaly", true
	return p, nil
}

// Begin implements kafka.Job.
func (t *trainer) Begin(first *table.Table, strict bool) (err error) {
	if t.Server == recommender {
		t.raters, err = ratings.NewReader(first, t.ratings, t.Choices)
		return err
	}
	t.Strict, t.Undeclared = strict, true
	t.Rows, err = examples.ForTraining(first, t.known, t.Choices)
	return err
}

// Positions implements kafka.Job.
func (t *trainer) Positions(ctx context.Context) (positions.State, error) {
	return t.positionsOf(ctx, t.model)
}

// Reset implements kafka.Job.
func (t *trainer) Reset() {
	t.encoded, t.count = t.encoded[:0], 0
	t.rated = t.rated[:0]
}

// Add implements kafka.Job. It encodes the row at once, because a client.Datum would take most of the time.
func (t *trainer) Add(row dataset.Row, _ []byte) (example bool, err error) {
	if t.raters != nil {
		skipped := t.raters.Skipped
		if err := t.raters.Add(row, &t.rated); err != nil || t.raters.Skipped == skipped {
			return err == nil, err
		}

		const reason = "the record lacks the user, the item or the rating"
		if t.raters.Identified(row) {
			return false, kafka.UnlabeledError(reason)
		}
		return false, errors.New(reason)
	}
	x := examples.Example{Row: row}
	t.Rows.Encode(&x)
	switch {
	case x.Err != nil:
		return false, x.Err
	case !x.Labeled && t.Server == "regression":
		return false, kafka.UnlabeledError(fmt.Sprintf("the record has no number in the column %q", t.Label))
	case !x.Labeled && t.Server == "classifier" && t.withNA.has(t.Label):
		return false, kafka.UnlabeledError(fmt.Sprintf("the record has no label in the column %q, where NA counts as missing. %s", t.Label, adviceForNA))
	case !x.Labeled && t.Server == "classifier":
		return false, kafka.UnlabeledError(fmt.Sprintf("the record has no label in the column %q", t.Label))
	case x.Weightless:
		return false, nil
	}
	t.count++
	t.encoded = t.model.AppendExample(t.encoded, &x) // the example's datum has not been built
	t.encoded = t.Rows.AppendDatum(t.encoded)
	return true, nil
}

// Call implements kafka.Job. A recommender gets its positions after its rows, which are on different servers.
func (t *trainer) Call(ctx context.Context, r *positions.Request) ([][]byte, error) {
	if len(t.rated) > 0 {
		if err := t.sendRatings(ctx, r); err != nil {
			return nil, err
		}
		if r != nil {
			r.Steps = nil // the call with the positions has no examples
		}
	}
	if t.count == 0 && r == nil {
		return nil, nil
	}

	all := func(b []byte) []byte { return append(b, t.encoded...) }
	u := estimator.Update{Examples: all, Count: t.count, OneByOne: t.keepOrder}
	if r != nil {
		u.Extra = r.Append(nil)
	}
	method := positions.Set.Name
	if t.count > 0 {
		method, t.params = t.model.Encode(t.params, u)
	} else {
		t.params = append(mpack.AppendRaw(mpack.AppendArrayHeader(t.params[:0], 2), t.name), u.Extra...)
	}
	_, err := t.model.Transport().Call(ctx, method, t.params, false)
	return nil, err
}

// sendRatings sends each rating with the name of its record, so that it counts once if it is sent again. r is nil for a model
// that stores no positions.
func (t *trainer) sendRatings(ctx context.Context, r *positions.Request) error {
	p := t.model.Pipeline()
	var d datum.Datum
	for i, rating := range t.rated {
		var record wire.Delivery
		if r != nil {
			step := r.Steps[i]
			record = wire.Delivery{Source: r.Ranges[step.Range].Source, Offset: uint64(step.Offset)}
		}
		d.Reset()
		d.AddNum(rating.Item, rating.Value)

		t.params = mpack.AppendRaw(mpack.AppendArrayHeader(t.params[:0], 4), t.name)
		t.params = record.Append(d.Append(mpack.AppendRaw(t.params, rating.User)))
		done := func(_ []byte, err error) error {
			if err != nil {
				return fmt.Errorf("the user %.40q: %w", rating.User, err)
			}
			return nil
		}

		// A user's records wait for each other. If a later one succeeded first, the model could take the retry of an
		// earlier one for a duplicate.
		if !p.Send(ctx, estimator.RowUpdate{Method: "update_row", Params: t.params, After: rating.User, Done: done}) {
			break
		}
	}
	return p.Wait(ctx)
}

// Warnings implements kafka.Job.
func (t *trainer) Warnings() []string {
	if t.raters != nil {
		return nil
	}
	return t.Rows.Warnings()
}
