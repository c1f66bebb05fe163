package dataset

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// object is the type of a row, which is the same as a datum in an HTTP request.
var object = &service.Field{Name: "row", Type: &service.Type{Kind: service.Datum, Name: "an object"}}

// objects reads JSON objects, one after the other or in arrays. Nested values have the names that
// they have in a datum, such as user/age.
type objects struct {
	*Reader
	values         splitter
	known          []string // the names of probable columns
	lenient        bool     // malformed objects are skipped
	bare           bool     // rows have no Fields
	record         Record
	conversions    map[string]*Conversion // the conversions of envelopes, by their schemas
	declared       *Conversion            // the conversion of the latest message
	unwrapped      []byte                 // the row in the object that was decoded last
	started        bool
	line           int               // the line in which the latest value began
	pending        []json.RawMessage // the remaining rows of a value that is a whole table
	encoded, texts []byte
	datum          datum.Datum
	members        []Value // the values of the last row
	places         []int   // by column: the index of its latest value in a row
	order          []int32 // the column of each member of the last rows
}

func (d *Reader) openJSON(start []byte, options Options) {
	o := &objects{Reader: d, known: options.Names, lenient: options.SkipBadLines, bare: options.NoFields, record: options.Record}
	byLine := o.lenient && d.lines.End() == '\n' && isJSONLines(start)
	o.values = splitter{text: d.lines.Text(), line: d.lines.Number() + 1, notes: &d.notes, byLine: byLine}
	d.named, d.next, d.buffered = true, o.next, func() bool { return len(o.pending) > 0 }
}

// badRow is an error after which the next row can be read.
type badRow struct {
	error
	text []byte
}

// next implements Reader.Read.
func (o *objects) next() (Row, error) {
	for {
		row, err := o.row()
		switch bad, ok := errors.AsType[badRow](err); {
		case err == nil || errors.Is(err, io.EOF):
			return row, err
		case errors.Is(bad.error, ErrNoRow):
		case ok && o.lenient:
			o.notes.Add(rowdata.Malformed, o.line, string(bytes.TrimSpace(bad.text)))
		default:
			return Row{}, rowdata.AtLine(o.line, err)
		}
	}
}

// row reads the next row, which may be malformed.
func (o *objects) row() (row Row, err error) {
	if len(o.pending) == 0 && o.started {
		// Fast path: most lines are a valid object, which needs only to be decoded.
		if line := o.values.peekLine(); line != nil && o.decode(line) == nil {
			defer o.values.text.Discard(len(line)) //nolint:errcheck // it has arrived
			o.line = o.values.line
			return o.decoded()
		}
	}
	if len(o.pending) == 0 {
		if err := o.read(); err != nil {
			return row, err
		}
	}
	one := o.pending[0]
	o.pending = o.pending[1:]
	if err := o.decode(one); err != nil {
		return row, badRow{err, one}
	}
	return o.decoded()
}

// decoded returns the row of the object that was decoded last.
func (o *objects) decoded() (row Row, err error) {
	if !o.bare {
		row.Fields = literals(string(o.unwrapped))
	}
	row.Line = o.line
	row.Values, err = o.valuesOf(o.unwrapped)
	return row, err
}

// read makes the rows of the next value pending.
func (o *objects) read() (err error) {
	var one []byte
	if one, o.line, err = o.values.next(); errors.Is(err, rowdata.ErrLong) && !o.started {
		return fmt.Errorf(`%w. If this is a whole table, save it with an object in each line (pandas: orient="records", lines=True)`, err)
	} else if err != nil {
		return err
	}
	first := !o.started && !o.values.inArray
	o.started = true
	if !json.Valid(one) {
		return badRow{fmt.Errorf("not JSON: %w", json.Unmarshal(one, new(any))), one}
	}
	o.pending = []json.RawMessage{one}
	if first && o.record.Path == "" {
		if rows, among := tableRows(one, o.known); len(rows) > 0 && o.values.ended() {
			o.pending = rows
			if among != "" {
				o.general = append(o.general, fmt.Sprintf("the rows are the objects in %q; the members beside it were skipped", rowdata.Short(among)))
			}
		}
	}
	return nil
}

// decode decodes an object into the reader's datum.
func (o *objects) decode(text []byte) (err error) {
	if text[0] != '{' {
		return errNoObject
	}
	if o.unwrapped, err = o.unwrap(text); err != nil {
		return err
	}
	if o.encoded, err = jsonwire.AppendArg(o.encoded[:0], object, o.unwrapped); err != nil {
		return err
	}
	r := mpack.NewReader(o.encoded)
	return o.datum.Decode(&r)
}

// valuesOf returns the values of the datum that was decoded from object. Bytes are left out.
func (o *objects) valuesOf(object []byte) ([]Value, error) {
	row, texts := o.members[:0], o.texts[:0]
	for _, s := range o.datum.Strings {
		texts = append(texts, s.Value...)
	}
	rest := string(texts) // one allocation for all
	for i, s := range o.datum.Strings {
		id, err := o.columnAt(i, s.Key)
		if err != nil {
			return nil, err
		}
		text := strings.TrimSpace(rest[:len(s.Value)])
		rest = rest[len(s.Value):]
		if !o.marks.Drops(o.names.All()[id], text) {
			row = o.set(row, Value{Text: text, Kind: String, Column: id})
		}
	}
	var digits map[string]string
	for i, n := range o.datum.Nums {
		id, err := o.columnAt(len(o.datum.Strings)+i, n.Key)
		if err != nil {
			return nil, err
		}
		v := Value{Number: n.Value, Kind: Number, Column: id}
		if math.Abs(n.Value) >= cell.MaxExact {
			if digits == nil {
				digits = integers(object)
			}
			v.Text = digits[string(n.Key)]
		}
		if !o.marks.IsMissingNumber(n.Value) {
			row = o.set(row, v)
		}
	}
	o.members, o.texts = row, texts
	return row, nil
}

// set adds a value to a row, or replaces that of a repeated name.
func (o *objects) set(row []Value, v Value) []Value {
	o.places = append(o.places, make([]int, o.names.Len()-len(o.places))...)
	if i := o.places[v.Column]; i < len(row) && row[i].Column == v.Column {
		row[i] = v
		return row
	}
	o.places[v.Column] = len(row)
	return append(row, v)
}

// columnAt returns the column of a row's member, given its place. Most rows have the keys of the one before.
func (o *objects) columnAt(place int, key []byte) (id int32, err error) {
	if place == len(o.order) {
		o.order = append(o.order, 0)
	} else if id = o.order[place]; o.names.All()[id] == string(key) {
		return id, nil
	}
	o.order[place], err = o.names.Add(string(key))
	return o.order[place], err
}

// integers returns the digits of the integers in a valid object, by name.
func integers(object []byte) map[string]string {
	all := map[string]string{}
	for pair := range slices.Chunk(literals(string(object)), 2) {
		if strings.Trim(pair[1], "-0123456789") == "" {
			all[pair[0]] = pair[1]
		}
	}
	return all
}
