package learn

import (
	"cmp"
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// parcel is some rows of a table, encoded for calls of train.
type parcel struct {
	examples []example // without their data
	encoded  []byte
	ends     []int // of the examples in encoded
	skipped  int   // rows without a label
}

// stream is run for a table and a model that reports its predictions while it learns. Each row is
// encoded and scored once, and the next rows are read while the model learns.
func (p *pass) stream(ctx context.Context) error {
	const parcels = 3 // one for each side, and one between them
	full, free := make(chan *parcel, parcels), make(chan *parcel, parcels)
	for range parcels {
		free <- &parcel{}
	}
	learning, ctx := errgroup.WithContext(ctx)
	learning.Go(func() error {
		for next := range full {
			if err := p.train(ctx, next); err != nil {
				return err
			}
			free <- next
		}
		return nil
	})
	err := p.pack(ctx, free, full)
	close(full)
	return cmp.Or(learning.Wait(), err)
}

// pack encodes all rows into free parcels. One ends early if the next row has not arrived yet.
func (p *pass) pack(ctx context.Context, free <-chan *parcel, full chan<- *parcel) error {
	var next *parcel
	defer func() {
		if next != nil {
			full <- next
		}
	}()
	var values datum.Encoder
	var key []byte
	add := func(name string, v dataset.Value) {
		if key = append(key[:0], name...); v.Kind == dataset.Number {
			values.AddNum(key, v.Number)
		} else {
			datum.AddString(&values, key, v.Text)
		}
	}
	for row, err := range p.rows.rows {
		if err != nil {
			return err
		}
		if next == nil {
			select {
			case next = <-free:
				*next = parcel{examples: next.examples[:0], encoded: next.encoded[:0], ends: next.ends[:0]}
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		x := example{row: row}
		values.Reset()
		p.rows.read(&x, p.problems, add)
		next.add(p.model.typ, x, &values)
		if len(next.examples)+next.skipped >= maxBatch || len(next.encoded) >= maxBatchBytes || p.rows.waits() {
			full <- next
			next = nil
		}
	}
	return nil
}

func (p *parcel) add(typ string, x example, values *datum.Encoder) {
	if !x.labeled {
		p.skipped++
		return
	}
	if p.encoded = mpack.AppendArrayHeader(p.encoded, 2); typ == "regression" {
		p.encoded = mpack.AppendFloat64(p.encoded, x.value)
	} else {
		p.encoded = mpack.AppendRaw(p.encoded, x.label)
	}
	x.row = dataset.Row{}
	p.encoded = values.Append(p.encoded)
	p.examples, p.ends = append(p.examples, x), append(p.ends, len(p.encoded))
}

// train trains the model with a parcel, and scores its predictions. An engine would decode a list of more
// than one chunk twice, to check it first.
func (p *pass) train(ctx context.Context, rows *parcel) error {
	scored := 0
	p.model.predicted = func(a answer) {
		p.score.add(&rows.examples[scored], a)
		scored++
	}
	defer func() { p.model.predicted = func(answer) {} }()
	var params []byte
	for from, start := 0, 0; from < len(rows.examples); from += vectors.Chunk {
		to := min(from+vectors.Chunk, len(rows.examples))
		params = mpack.AppendRaw(mpack.AppendArrayHeader(params[:0], 2), p.model.name)
		params = append(mpack.AppendArrayHeader(params, to-from), rows.encoded[start:rows.ends[to-1]]...)
		if _, err := p.model.Transport().Call(ctx, "train", params, false); err != nil {
			return err
		}
		start = rows.ends[to-1]
	}
	p.skipped += rows.skipped
	p.step(p.score.rows + p.skipped)
	return nil
}
