package learn

import (
	"cmp"
	"context"
	"encoding/binary"

	"golang.org/x/sync/errgroup"

	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// parcel is some rows of a table, encoded for calls of train.
type parcel struct {
	examples            []truth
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
	for row, err := range p.rows.rows {
		if err != nil {
			return err
		}
		if next == nil {
			select {
			case next = <-free:
				*next = parcel{examples: next.examples[:0], encoded: next.encoded[:0], starts: next.starts[:0]}
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		x := example{row: row}
		if p.rows.read(&x, p.problems); x.err != nil {
			return x.err
		}
		next.add(p.model.typ, &x, p.rows)
		if len(next.examples)+next.skipped+next.weightless >= maxBatch || len(next.encoded) >= maxBatchBytes || p.rows.waits() {
			full <- next
			next = nil
		}
	}
	return nil
}

// callStart begins the arguments of train: an empty name, and an array whose length is in the last two bytes.
const callStart = "\x92\xa0\xdc\x00\x00"

// add encodes the example that was read last. An engine would decode a call with more than one chunk twice, to check it first.
func (p *parcel) add(typ string, x *example, rows *converter) {
	if !x.labeled {
		p.skipped++
		return
	} else if x.weightless {
		p.weightless++
		return
	}
	b, before := p.encoded, len(p.examples)%vectors.Chunk
	if before == 0 {
		p.starts, b = append(p.starts, len(b)), append(b, callStart...)
	}
	binary.BigEndian.PutUint16(b[p.starts[len(p.starts)-1]+len(callStart)-2:], uint16(before+1))
	if b = mpack.AppendArrayHeader(b, 2); typ == "regression" {
		b = mpack.AppendFloat64(b, x.value)
	} else {
		b = mpack.AppendRaw(b, x.label)
	}
	p.examples, p.encoded = append(p.examples, x.truth), rows.appendDatum(b)
}

// train trains the model with a parcel, and scores its predictions.
func (p *pass) train(ctx context.Context, rows *parcel) error {
	scored := 0
	p.model.predicted = func(a answer) {
		p.score.add(rows.examples[scored], a)
		scored++
	}
	defer func() { p.model.predicted = func(answer) {} }()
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
	p.step(p.score.rows + p.skipped + p.weightless)
	return nil
}
