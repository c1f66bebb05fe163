package dataset_test

import (
	"bytes"
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/parquet-go/parquet-go"
	"github.com/xuri/excelize/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
)

func workbook(t testing.TB) []byte {
	book := excelize.NewFile()
	_, err := book.NewSheet("Other")
	for cell, row := range map[string][]any{
		"A1": {"Sales report"},
		"A3": {"price", "day", "zip", "paid", "note"},
		"A4": {1234.5678, time.Date(2024, 5, 1, 0, 0, 0, 0, time.UTC), 1234, true, "a, \"b\""},
		"A5": {-2, time.Date(2024, 5, 2, 10, 30, 0, 0, time.UTC), 99999, false},
	} {
		err = errors.Join(err, book.SetSheetRow("Sheet1", cell, &row))
	}
	for column, format := range map[string]string{"A": "$#,##0.00", "B": "dd.mm.yyyy", "C": "00000"} {
		style, failed := book.NewStyle(&excelize.Style{CustomNumFmt: &format})
		err = errors.Join(err, failed, book.SetCellStyle("Sheet1", column+"4", column+"5", style))
	}
	err = errors.Join(err, book.SetSheetRow("Other", "A1", &[]any{"x"}), book.SetSheetRow("Other", "A2", &[]any{1}))
	b, failed := book.WriteToBuffer()
	if err := errors.Join(err, failed); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func columns(t testing.TB) []byte {
	type user struct {
		Age *int32 `parquet:"age"`
	}
	type row struct {
		ID    int64     `parquet:"id"`
		Size  float32   `parquet:"size"`
		Price int64     `parquet:"price,decimal(2:10)"`
		Day   int32     `parquet:"day,date"`
		At    time.Time `parquet:"at,timestamp(millisecond)"`
		Tags  []string  `parquet:"tags,list"`
		User  user      `parquet:"user"`
		Paid  bool      `parquet:"paid"`
		Index int64     `parquet:"__index_level_0__"`
	}
	at := time.Date(2024, 5, 1, 10, 30, 0, 0, time.UTC)
	var b bytes.Buffer
	err := parquet.Write(&b, []row{{1<<53 + 1, 0.1, -1250, 19844, at, []string{"a", "b"}, user{new(int32(-31))}, true, 0}, {Size: float32(math.NaN()), At: at}},
		parquet.Compression(&parquet.Snappy))
	if err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestBinaryFormats(t *testing.T) {
	for _, test := range []struct {
		content []byte
		options dataset.Options
		want    string
	}{
		{workbook(t), dataset.Options{}, `price=1234.5678 day=2024-05-01 zip=01234 paid=TRUE note=a, "b"
price=-2 day=2024-05-02T10:30:00 zip=99999 paid=FALSE
! only the first sheet was read; --sheet chooses one of ["Other"]
! line 1 ("Sales report,,,,"): skipped before the table
`},
		{workbook(t), dataset.Options{Sheet: "other"}, "x=1\n"},
		{workbook(t), dataset.Options{Sheet: "third"}, `there is no sheet "third"; the sheets are ["Sheet1" "Other"]`},
		{columns(t), dataset.Options{}, `id=9007199254740993 size:0.1 price:-12.5 day=2024-05-01 at=2024-05-01T10:30:00Z tags[0]=a tags[1]=b user/age=-31 paid=true
id=0 price:0 day=1970-01-01 at=2024-05-01T10:30:00Z paid=false
`},
		{columns(t)[:100], dataset.Options{}, "not a Parquet file"},
		{workbook(t)[:100], dataset.Options{}, "the workbook or archive is truncated"},
	} {
		got, err := datasettest.Render(bytes.NewReader(test.content), test.options)
		if err != nil && strings.HasPrefix(err.Error(), test.want) {
			continue
		}
		if diff := cmp.Diff(test.want, got); diff != "" || err != nil {
			t.Errorf("%v (-want +got)\n%s", err, diff)
		}
	}
}
