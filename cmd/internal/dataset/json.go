package dataset

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/learner/service/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// object is what a row is: the same as a datum in an HTTP request.
var object = &service.Field{Name: "row", Type: &service.Type{Kind: service.Datum}}

// objects reads JSON objects, one after the other or in arrays. Nested values have the names that
// they have in a datum, such as user/age.
type objects struct {
	*Reader
	values  splitter
	known   []string // the names of probable columns
	lenient bool     // malformed objects are skipped
	bare    bool     // rows have no Fields
	started bool
	line    int               // in which the latest value began
	pending []json.RawMessage // the remaining rows of a value that is a whole table
	encoded []byte
	datum   datum.Datum
}

func (d *Reader) openJSON(start []byte, options Options) {
	o := &objects{Reader: d, known: options.Names, lenient: options.SkipBadLines, bare: options.NoFields}
	o.values = splitter{text: d.lines.text, line: d.lines.number + 1, notes: &d.notes, byLine: o.lenient && d.lines.end == '\n' && isJSONLines(start)}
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
		case ok && o.lenient:
			o.notes.add(malformed, o.line, string(bytes.TrimSpace(bad.text)))
		default:
			return Row{}, atLine(o.line, err)
		}
	}
}

// row reads the next row, which may be malformed.
func (o *objects) row() (row Row, err error) {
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
	if !o.bare {
		row.Fields = literals(string(one))
	}
	row.Line = o.line
	row.Values, err = o.members()
	return row, err
}

// read makes the rows of the next value pending.
func (o *objects) read() (err error) {
	var one []byte
	if one, o.line, err = o.values.next(); errors.Is(err, errLong) && !o.started {
		return fmt.Errorf(`%w. If this is a whole table, save it with an object in each line (pandas: orient="records", lines=True)`, err)
	} else if err != nil {
		return err
	}
	first := !o.started && !o.values.inArray
	one, o.started = []byte(decode(string(one))), true
	if !json.Valid(one) {
		return badRow{fmt.Errorf("not JSON: %w", json.Unmarshal(one, new(any))), one}
	}
	o.pending = []json.RawMessage{one}
	if first {
		if rows, among := tableRows(one, o.known); len(rows) > 0 && o.values.ended() {
			if o.pending = rows; among != "" {
				o.general = append(o.general, fmt.Sprintf("the rows are the objects in %q; the members beside it were skipped", short(among)))
			}
		}
	}
	return nil
}

// decode sets the datum to that of an object.
func (o *objects) decode(text []byte) (err error) {
	if text[0] != '{' {
		return errNoObject
	}
	if o.encoded, err = jsonwire.AppendArg(o.encoded[:0], object, text); err != nil {
		return err
	}
	r := mpack.NewReader(o.encoded)
	return o.datum.Decode(&r)
}

// members returns the values of the datum. Bytes are left out.
func (o *objects) members() ([]Value, error) {
	row := make([]Value, 0, len(o.datum.Strings)+len(o.datum.Nums))
	for _, s := range o.datum.Strings {
		id, err := o.column(string(s.Key))
		if err != nil {
			return nil, err
		}
		if text := strings.TrimSpace(string(s.Value)); !o.spelling.IsMissing(text) {
			row = append(row, Value{Text: text, Column: id})
		}
	}
	for _, n := range o.datum.Nums {
		id, err := o.column(string(n.Key))
		if err != nil {
			return nil, err
		}
		if !o.spelling.IsMissingNumber(n.Value) {
			row = append(row, Value{Number: n.Value, Kind: Number, Column: id})
		}
	}
	return row, nil
}
