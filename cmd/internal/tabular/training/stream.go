package training

import (
	"cmp"
	"context"
	"encoding/binary"

	"golang.org/x/sync/errgroup"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/examples"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// parcel is some rows of a table, encoded for calls of train.
type parcel struct {
	truths              []examples.Truth
	encoded             []byte
	starts              []int // of the calls in encoded
	skipped, weightless int   // rows without a label, and with the weight 0
}

// stream is run for a model that reports its predictions while it learns. Each row is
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
	for row, err := range p.rows.All {
		if err != nil {
			return err
		}
		if next == nil {
			select {
			case next = <-free:
				*next = parcel{truths: next.truths[:0], encoded: next.encoded[:0], starts: next.starts[:0]}
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		x := examples.Example{Row: row}
		if p.rows.Encode(&x); x.Err != nil {
			return x.Err
		}
		next.add(p.model.Type, &x, p.rows)
		if len(next.truths)+next.skipped+next.weightless >= examples.MaxBatch || len(next.encoded) >= examples.MaxBatchBytes || p.rows.Waits() {
			full <- next
			next = nil
		}
	}
	return nil
}

// callStart begins the arguments of train: an empty name, and an array whose length is in the last two bytes.
const callStart = "\x92\xa0\xdc\x00\x00"

// add encodes the example that was encoded last. An engine would decode a call with more than one chunk twice, to check it first.
func (p *parcel) add(typ string, x *examples.Example, rows *examples.Converter) {
	if !x.Labeled {
		p.skipped++
		return
	} else if x.Weightless {
		p.weightless++
		return
	}
	b, before := p.encoded, len(p.truths)%vectors.Chunk
	if before == 0 {
		p.starts, b = append(p.starts, len(b)), append(b, callStart...)
	}
	binary.BigEndian.PutUint16(b[p.starts[len(p.starts)-1]+len(callStart)-2:], uint16(before+1))
	if b = mpack.AppendArrayHeader(b, 2); typ == "regression" {
		b = mpack.AppendFloat64(b, x.Value)
	} else {
		b = mpack.AppendRaw(b, x.Label)
	}
	p.truths, p.encoded = append(p.truths, x.Truth), rows.AppendDatum(b)
}

// train trains the model with a parcel, and scores its predictions.
func (p *pass) train(ctx context.Context, rows *parcel) error {
	scored := 0
	p.model.Predicted = func(a estimator.Answer) {
		p.score.Add(rows.truths[scored], a)
		scored++
	}
	defer func() { p.model.Predicted = func(estimator.Answer) {} }()
	for i, start := range rows.starts {
		end := len(rows.encoded)
		if i+1 < len(rows.starts) {
			end = rows.starts[i+1]
		}
		if _, err := p.model.Transport().Call(ctx, "train", rows.encoded[start:end], false); err != nil {
			return err
		}
	}
	p.skipped, p.weightless = p.skipped+rows.skipped, p.weightless+rows.weightless
	p.step(p.score.Rows + p.skipped + p.weightless)
	return nil
}
