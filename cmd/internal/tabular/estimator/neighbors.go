package estimator

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"strconv"
	"sync"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/examples"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file has the calls of a nearest neighbor model, each of which takes one row.

// concurrentRows is how many rows are sent to a server at once, so that their round trips overlap.
const concurrentRows = 16

// SetRows stores some examples by their ids. Those with the same id keep their order, and with ordered all do.
func (m *Model) SetRows(ctx context.Context, batch []examples.Example, ordered bool) error {
	if ordered || !m.Remote {
		return m.setInOrder(ctx, batch)
	}

	var shares [concurrentRows][]examples.Example
	for _, x := range batch {
		i := crc32.ChecksumIEEE([]byte(x.ID)) % concurrentRows
		shares[i] = append(shares[i], x)
	}

	var errs [concurrentRows]error
	var calls sync.WaitGroup
	for i, share := range shares {
		calls.Go(func() { errs[i] = m.setInOrder(ctx, share) })
	}
	calls.Wait()
	return cmp.Or(errs[:]...)
}

func (m *Model) setInOrder(ctx context.Context, batch []examples.Example) error {
	var params []byte
	for _, x := range batch {
		params = mpack.AppendRaw(mpack.AppendArrayHeader(params[:0], 3), m.name)
		params = append(mpack.AppendRaw(params, x.ID), x.Datum...)

		_, err := m.Transport().Call(ctx, "set_row", params, false)
		m.sent.add(1, err)
		if err != nil {
			return fmt.Errorf("the row %.40q: %w", x.ID, err)
		}
	}
	return nil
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
