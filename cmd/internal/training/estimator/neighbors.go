package estimator

import (
	"context"
	"fmt"
	"strconv"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file has the calls of a nearest neighbor model, each of which takes one row.

// SetRows stores some examples by their ids, in their order.
func (m *Model) SetRows(ctx context.Context, batch []examples.Example) error {
	p := m.Pipeline()
	var params []byte
	for _, x := range batch {
		params = mpack.AppendRaw(mpack.AppendArrayHeader(params[:0], 3), m.name)
		params = append(mpack.AppendRaw(params, x.ID), x.Datum...)

		done := func(_ []byte, err error) error {
			m.sent.add(1, err)
			if err != nil {
				return fmt.Errorf("the row %.40q: %w", x.ID, err)
			}
			return nil
		}
		if !p.Send(ctx, RowUpdate{Method: "set_row", Params: params, After: x.ID, Done: done}) {
			break
		}
	}
	return p.Wait(ctx)
}

// StoredRows returns the number of rows of a nearest neighbor model in this process.
func (m *Model) StoredRows(ctx context.Context) (int, error) {
	status, err := m.NearestNeighbor(m.name).GetStatus(ctx)
	for _, values := range status {
		return strconv.Atoi(values["data"])
	}
	return 0, err
}

// neighbors returns the answers of a nearest neighbor model. A row without a value that the model knows has no neighbors.
func (m *Model) neighbors(ctx context.Context, batch []examples.Example) ([]Answer, error) {
	all := make([]Answer, len(batch))
	for i, x := range batch {
		if x.Blank() {
			continue
		}

		rows, err := m.nearestRows(ctx, x.Datum)
		if err != nil && !isUnknown(err) {
			return nil, err
		}
		all[i].Neighbors = rows
	}
	return all, nil
}

// nearestRows returns the neighbors of an encoded datum.
func (m *Model) nearestRows(ctx context.Context, datum []byte) ([]client.RowScore, error) {
	params := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 3), m.name)
	params = mpack.AppendInt(append(params, datum...), int64(m.Top))
	result, err := m.Transport().Call(ctx, "neighbor_row_from_datum", params, true)
	if err != nil {
		return nil, err
	}

	d := mpack.Decode(new(mpack.NewReader(result)))
	rows := mpack.List(d, readNeighbor)
	return rows, d.Err()
}

func readNeighbor(d *mpack.Decoder) (r client.RowScore) {
	d.Fields(&r.ID, &r.Score)
	return r
}
