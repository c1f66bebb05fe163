package parquetfile_test

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/format"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// stored returns a Parquet file with one column v, and a row for each value.
func stored(t *testing.T, node parquet.Node, arrow []byte, values ...any) io.Reader {
	t.Helper()
	var b bytes.Buffer
	w := parquet.NewWriter(&b, parquet.NewSchema("t", parquet.Group{"v": node}), parquet.KeyValueMetadata("ARROW:schema", base64.StdEncoding.EncodeToString(arrow)))
	for _, v := range values {
		if _, err := w.WriteRows([]parquet.Row{{parquet.ValueOf(v).Level(0, 0, 0)}}); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return bytes.NewReader(b.Bytes())
}

// flatTable encodes an offset and the table of FlatBuffers that it points to. A field is nil, an int,
// or an offset with what it points to.
func flatTable(fields ...any) []byte {
	le, n := binary.LittleEndian, len(fields)
	b := le.AppendUint16(le.AppendUint16(le.AppendUint32(nil, uint32(8+2*n)), uint16(4+2*n)), uint16(4+4*n))
	table := append(le.AppendUint32(nil, uint32(4+2*n)), make([]byte, 4*n)...)
	for i, field := range fields {
		at := 4 + 4*i
		switch field := field.(type) {
		case int:
			le.PutUint32(table[at:], uint32(field))
		case []byte:
			le.PutUint32(table[at:], uint32(len(table)-at)+le.Uint32(field))
			table = append(table, field...)
		default:
			at = 0
		}
		b = le.AppendUint16(b, uint16(at))
	}
	return append(b, table...)
}

// flatVector encodes an offset and the vector of n elements that it points to.
func flatVector(n int, elements []byte) []byte {
	return append([]byte{4, 0, 0, 0, byte(n), 0, 0, 0}, elements...)
}

// arrowSchema returns the message for a schema with one field of a type.
func arrowSchema(id int, typ ...any) []byte {
	schema := flatTable(nil, flatVector(1, flatTable(nil, nil, id, flatTable(typ...))))
	return slices.Concat([]byte{255, 255, 255, 255, 0, 0, 0, 0}, flatTable(4, 1, schema))
}

// halfType is FLOAT16, for which parquet-go has no constructor.
type halfType struct{ parquet.Type }

func (halfType) LogicalType() *format.LogicalType {
	return &format.LogicalType{Value: &format.Float16Type{}}
}

func TestParquetTypes(t *testing.T) {
	zone := func(name string) []byte { return arrowSchema(10, 2, flatVector(len(name), []byte(name))) }
	at, instant := []any{time.Date(2024, 6, 24, 0, 0, 0, 0, time.UTC).UnixMicro()}, parquet.Timestamp(parquet.Microsecond)
	id := [16]byte{8: 0x11, 0x22, 0x10, 0xf4, 0x7d, 0xe9, 0x81, 0x15}
	for name, test := range map[string]struct {
		node   parquet.Node
		arrow  []byte
		values []any
		want   string
	}{
		"float16":          {parquet.Leaf(halfType{parquet.FixedLenByteArrayType(2)}), nil, []any{[2]byte{0x18, 0x39}, [2]byte{0, 0xc0}, [2]byte{1, 0}, [2]byte{}, [2]byte{0, 0x7e}}, "v:0.6367\nv:-2\nv:6e-08\nv:0\n\n"},
		"time in ms":       {parquet.Time(parquet.Millisecond), nil, []any{int32(52200000)}, "v=14:30:00\n"},
		"time in ns":       {parquet.Time(parquet.Nanosecond), nil, []any{int64(52200.5e9)}, "v=14:30:00.5\n"},
		"duration in s":    {parquet.Int(64), arrowSchema(18, 0), []any{int64(108000)}, "v:108000\n"},
		"duration in ms":   {parquet.Int(64), arrowSchema(18), []any{int64(108000e3)}, "v:108000\n"},
		"duration in ns":   {parquet.Int(64), arrowSchema(18, 3), []any{int64(-1.5e9)}, "v:-1.5\n"},
		"interval":         {parquet.IntervalNode(), nil, []any{[12]byte{0: 1, 4: 2, 8: 250}}, "v:2.76480025e+06\n"},
		"local time":       {parquet.TimestampAdjusted(parquet.Microsecond, false), arrowSchema(10, 2), at, "v=2024-06-24\n"},
		"instant":          {instant, nil, at, "v=2024-06-24T00:00:00Z\n"},
		"offset":           {instant, zone("-03:30"), at, "v=2024-06-23T20:30:00-03:30\n"},
		"damaged metadata": {instant, zone("-03:30")[:40], at, "v=2024-06-24T00:00:00Z\n"},
		"decimal id":       {parquet.Decimal(0, 38, parquet.FixedLenByteArrayType(16)), nil, []any{id}, "v=1234567890123456789\n"},
		"decimal":          {parquet.Decimal(3, 4, parquet.FixedLenByteArrayType(2)), nil, []any{[2]byte{0xff, 0xfb}, [2]byte{4, 0x65}}, "v:-0.005\nv:1.125\n"},
		"uuid":             {parquet.UUID(), nil, []any{id}, "v=00000000-0000-0000-1122-10f47de98115\n"},
		"bytes":            {parquet.Leaf(parquet.ByteArrayType), nil, []any{"abc", "\xff"}, "v=abc\n\n! line 2 (\"v\"): " + string(rowdata.BinaryValue) + "\n"},
	} {
		t.Run(name, func(t *testing.T) {
			datasettest.Expect(t, stored(t, test.node, test.arrow, test.values...), dataset.Options{}, test.want)
		})
	}
	if _, err := datasettest.Render(stored(t, instant, zone("Mars"), at...), dataset.Options{}); err == nil || !strings.Contains(err.Error(), `time zone "Mars"`) {
		t.Errorf("an unknown zone has the error %v", err)
	}
	if _, err := time.LoadLocation("Asia/Tokyo"); err == nil {
		datasettest.Expect(t, stored(t, instant, zone("Asia/Tokyo"), at...), dataset.Options{}, "v=2024-06-24T09:00:00+09:00\n")
	}
}

func TestParquetNamesAreThoseOfJSON(t *testing.T) {
	type part struct {
		A *string  `parquet:"a"`
		B []string `parquet:"b,list"`
	}
	type row struct {
		Map    map[string]string            `parquet:"mp"`
		Maps   map[string]map[int32]float64 `parquet:"mm"`
		Lists  [][]string                   `parquet:"ll,list"`
		Parts  []part                       `parquet:"parts,list"`
		Legacy []part                       `parquet:"list"`
	}
	var b bytes.Buffer
	err := parquet.Write(&b, []row{
		{map[string]string{"a": "x", "b": "y"}, map[string]map[int32]float64{"p": {7: 0.5}, "q": {8: 1.5}}, [][]string{{"a", "b"}, {}, {"c"}}, nil, nil},
		{map[string]string{"b": "z"}, nil, nil, []part{{nil, []string{"u"}}, {new("v"), []string{"w", "x"}}}, []part{{A: new("y")}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	datasettest.Expect(t, bytes.NewReader(b.Bytes()), dataset.Options{}, `mp/a=x mp/b=y mm/p/7:0.5 mm/q/8:1.5 ll[0][0]=a ll[0][1]=b ll[2][0]=c
mp/b=z parts[1]/a=v parts[0]/b[0]=u parts[1]/b[0]=w parts[1]/b[1]=x list[0]/a=y
`)
}

func TestParquetStatesTypes(t *testing.T) {
	// From pyarrow, for integers with a dictionary and integers without one.
	const schema = "/////9gAAAAQAAAAAAAKAAwABgAFAAgACgAAAAABBAAEAAAAeP///wQAAAACAAAAVAAAABQAAAAQABQACAAGAAcADAAAABAAEAAAAAAAAQIQAAAAFAAAAAQAAAAAAAAAAQAAAG4AAACg////" +
		"AAAAAUAAAAAQABgACAAGAAcADAAQABQAEAAAAAAAAQIUAAAAQAAAACAAAAAEAAAAAAAAAAUAAABzdG9yZQAAAAgACAAAAAQACAAAAAQAAAD0////AAAAASAAAAAIAAwACAAHAAgAAAAAAAABQAAAAAAAAAA="
	type row struct {
		Store, N int64
	}
	var b bytes.Buffer
	if err := parquet.Write(&b, []row{{3, 1}}, parquet.KeyValueMetadata("ARROW:schema", schema)); err != nil {
		t.Fatal(err)
	}
	r, err := dataset.Open(t.Context(), bytes.NewReader(b.Bytes()), dataset.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if !r.Categorical(0) || r.Categorical(1) {
		t.Errorf("categorical: %t and %t", r.Categorical(0), r.Categorical(1))
	}
}

// omittingCodec compresses no values to no bytes, as Spark does.
type omittingCodec struct{ compress.Codec }

func (c omittingCodec) Encode(dst, src []byte) ([]byte, error) {
	if len(src) == 0 {
		return dst[:0], nil
	}
	return c.Codec.Encode(dst, src)
}

func TestPageWithoutBytes(t *testing.T) {
	type row struct {
		A int32    `parquet:"a"`
		B *float64 `parquet:"b"`
	}
	for _, codec := range []compress.Codec{&parquet.Snappy, &parquet.Gzip, &parquet.Brotli, &parquet.Zstd, &parquet.Lz4Raw} {
		var b bytes.Buffer
		if err := parquet.Write(&b, []row{{A: 1}, {A: 2}}, parquet.Compression(omittingCodec{codec}), parquet.DataPageVersion(2)); err != nil {
			t.Fatal(err)
		}
		datasettest.Expect(t, bytes.NewReader(b.Bytes()), dataset.Options{}, "a=1\na=2\n")
	}
}

func TestSparkVectors(t *testing.T) {
	type fields struct {
		Type    int8      `parquet:"type"`
		Size    int32     `parquet:"size,optional"`
		Indices []int32   `parquet:"indices,list"`
		Values  []float64 `parquet:"values,list"`
	}
	type row struct {
		V fields `parquet:"v"`
	}
	for _, test := range []struct {
		vector  fields
		learned map[string]bool
		want    string
	}{
		{fields{1, 0, nil, []float64{0, 5, 0}}, nil, "v[0]:0 v[1]:5 v[2]:0\n"},
		{fields{0, 3, []int32{1}, []float64{5}}, nil, "v[0]:0 v[1]:5 v[2]:0\n"},
		{fields{0, 2, nil, nil}, nil, "v[0]:0 v[1]:0\n"},
		{fields{0, 1 << 30, []int32{70312}, []float64{5}}, nil, "v/70312:5\n"},
		{fields{0, 3, []int32{3}, []float64{5}}, nil, "row 1: the indices"},
		{fields{0, 3, []int32{1}, []float64{5}}, map[string]bool{"v/values[0]": true}, "v/type=0 v/size=3 v/indices[0]=1 v/values[0]:5\n! \"v\" seems"},
	} {
		var file bytes.Buffer
		if err := parquet.Write(&file, []row{{test.vector}}); err != nil {
			t.Fatal(err)
		}
		got, err := datasettest.Render(bytes.NewReader(file.Bytes()), dataset.Options{Learned: test.learned})
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, test.want) {
			t.Errorf("%v: got %q, want %q", test.vector, got, test.want)
		}
	}
}

func TestWideDeltasOfDuckDB(t *testing.T) {
	deltas := parquet.Encoded(parquet.Int(32), &parquet.DeltaBinaryPacked)
	for _, test := range []struct {
		name, writer string
		node         parquet.Node
		most         int32
		refused      bool
	}{
		{"wide", "DuckDB", deltas, 1.8e9, true},
		{"narrow", "DuckDB", deltas, 1e9, false},
		{"plain", "DuckDB", parquet.Encoded(parquet.Int(32), &parquet.Plain), 1.8e9, false},
		{"other writer", "parquet-mr", deltas, 1.8e9, false},
	} {
		var b bytes.Buffer
		w := parquet.NewWriter(&b, parquet.NewSchema("t", parquet.Group{"v": test.node}), parquet.CreatedBy(test.writer, "1", "0"))
		rows := []parquet.Row{{parquet.ValueOf(-test.most).Level(0, 0, 0)}, {parquet.ValueOf(test.most).Level(0, 0, 0)}}
		if _, err := w.WriteRows(rows); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}

		got, err := datasettest.Render(bytes.NewReader(b.Bytes()), dataset.Options{})
		if (err != nil) != test.refused || test.refused && !strings.Contains(err.Error(), `"v" cannot be read: DuckDB`) {
			t.Errorf("%s: got %q, %v", test.name, got, err)
		}
		got, err = datasettest.Render(bytes.NewReader(b.Bytes()), dataset.Options{Ignore: []string{"v"}})
		if err != nil || test.refused && got != "\n\n" {
			t.Errorf("%s, ignored: got %q, %v", test.name, got, err)
		}
	}
}

// periodSchema returns the message for a schema with one field of periods.
func periodSchema(frequency string) []byte {
	pair := func(key, value string) []byte {
		return flatTable(flatVector(len(key), []byte(key)), flatVector(len(value), []byte(value)))
	}
	name, options := pair("ARROW:extension:name", "pandas.period"), pair("ARROW:extension:metadata", `{"freq": "`+frequency+`"}`)

	// Each of the two offsets counts from its own position.
	le := binary.LittleEndian
	offsets := le.AppendUint32(le.AppendUint32(nil, 8+le.Uint32(name)), uint32(4+len(name))+le.Uint32(options))
	const intID = 2
	field := flatTable(nil, nil, intID, flatTable(), nil, nil, flatVector(2, slices.Concat(offsets, name, options)))
	return slices.Concat([]byte{255, 255, 255, 255, 0, 0, 0, 0}, flatTable(4, 1, flatTable(nil, flatVector(1, field))))
}

// The numbers and the starts are those that pandas has for the periods around 2024-05-15 13:07.
func TestPeriodsOfPandas(t *testing.T) {
	for frequency, test := range map[string]struct {
		ordinal int64
		want    string
	}{
		"M": {652, "2024-05-01"}, "2M": {652, "2024-05-01"}, "Q-DEC": {217, "2024-04-01"}, "Q-MAR": {220, "2024-04-01"},
		"A-DEC": {54, "2024-01-01"}, "Y-JUN": {54, "2023-07-01"}, "W-SUN": {2838, "2024-05-13"}, "W-MON": {2838, "2024-05-14"},
		"D": {19858, "2024-05-15"}, "h": {476605, "2024-05-15T13:00:00"}, "min": {28596307, "2024-05-15T13:07:00"}, "?": {7, "7"},
	} {
		datasettest.Expect(t, stored(t, parquet.Int(64), periodSchema(frequency), test.ordinal), dataset.Options{}, "v="+test.want+"\n")
	}

	asNumbers := dataset.Options{Learned: map[string]bool{"v": true}}
	datasettest.Expect(t, stored(t, parquet.Int(64), periodSchema("M"), int64(652)), asNumbers, "v=652\n")
}

func TestIndexOfPandas(t *testing.T) {
	const index = "__index_level_0__"
	for _, test := range []struct {
		node    parquet.Node
		learned map[string]bool
		want    string
	}{
		{parquet.Int(32), nil, "v=1\n"},
		{parquet.Date(), nil, index + "=1970-01-02 v=1\n"},
		{parquet.Date(), map[string]bool{index: false}, index + "=1970-01-02 v=1\n"},
		{parquet.Date(), map[string]bool{"v": true}, "v=1\n"},
	} {
		var b bytes.Buffer
		w := parquet.NewWriter(&b, parquet.NewSchema("t", parquet.Group{index: test.node, "v": parquet.Int(32)}))
		one := parquet.ValueOf(int32(1))
		if _, err := w.WriteRows([]parquet.Row{{one.Level(0, 0, 0), one.Level(0, 0, 1)}}); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		datasettest.Expect(t, bytes.NewReader(b.Bytes()), dataset.Options{Learned: test.learned}, test.want)
	}
}

func TestNameMustBeUTF8(t *testing.T) {
	var b bytes.Buffer
	w := parquet.NewWriter(&b, parquet.NewSchema("t", parquet.Group{"shop": parquet.Group{"caf\xe9": parquet.Int(32)}}))
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := datasettest.Render(bytes.NewReader(b.Bytes()), dataset.Options{}); err == nil || !strings.Contains(err.Error(), "not valid UTF-8") {
		t.Errorf("the error is %v", err)
	}
}
