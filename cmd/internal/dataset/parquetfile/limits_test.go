package parquetfile_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/parquetfile"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// listFile returns a Parquet file with a list v, and a row group for each list of rows.
func listFile(t *testing.T, element parquet.Node, groups ...[]parquet.Row) io.Reader {
	t.Helper()
	var b bytes.Buffer
	list := parquet.List(parquet.Optional(parquet.Encoded(element, &parquet.RLEDictionary)))
	w := parquet.NewWriter(&b, parquet.NewSchema("t", parquet.Group{"v": list}))
	for _, rows := range groups {
		_, err := w.WriteRows(rows)
		if err := errors.Join(err, w.Flush()); err != nil {
			t.Fatal(err)
		}
	}

	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return bytes.NewReader(b.Bytes())
}

// listRow returns a row of such a file with n elements. All but the first are the same, and may be nil.
func listRow(first, other any, n int) parquet.Row {
	definition := 2
	if other == nil {
		definition = 1
	}

	row := slices.Repeat(parquet.Row{parquet.ValueOf(other).Level(1, definition, 0)}, n)
	row[0] = parquet.ValueOf(first).Level(0, 2, 0)
	return row
}

func TestALongListIsRefusedEarly(t *testing.T) {
	need.Sequential(t)
	long, short := listRow(1.0, 0.0, rowdata.MaxColumns+1), listRow(1.0, 0.0, 1)
	for proof, rows := range map[string][]parquet.Row{"statistics": {long}, "page": {long, short}} {
		d, err := dataset.Open(t.Context(), listFile(t, parquet.Leaf(parquet.DoubleType), rows), dataset.Options{})
		if err != nil {
			t.Fatal(err)
		}

		if _, err := d.Read(); !errors.Is(err, rowdata.ErrColumns) || len(d.Names()) > 0 {
			t.Errorf("%s: got %v after %d columns", proof, err, len(d.Names()))
		}
	}
}

func TestMissingElementsAreNoColumns(t *testing.T) {
	need.Sequential(t)
	for _, missing := range []any{nil, math.NaN()} {
		file := listFile(t, parquet.Leaf(parquet.DoubleType), []parquet.Row{listRow(1.0, missing, rowdata.MaxColumns+1)})
		datasettest.Expect(t, file, dataset.Options{}, "v[0]:1\n")
	}
}

func TestListsAcrossBuffersAndRowGroups(t *testing.T) {
	var rows []parquet.Row
	var want strings.Builder
	for _, n := range []int{parquetfile.ChunkBuffer, 1, parquetfile.ChunkBuffer - 1, 2*parquetfile.ChunkBuffer + 1, 2} {
		rows = append(rows, listRow("a", "b", n))
		want.WriteString("v[0]=a")
		for i := 1; i < n; i++ {
			fmt.Fprintf(&want, " v[%d]=b", i)
		}
		want.WriteString("\n")
	}

	datasettest.Expect(t, listFile(t, parquet.String(), rows, rows), dataset.Options{}, strings.Repeat(want.String(), 2))
}
