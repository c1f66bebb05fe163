package dataset

import (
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
	started bool
	line    int               // in which the latest value began
	pending []json.RawMessage // the remaining rows of a value that is a whole table
	encoded []byte
	datum   datum.Datum
}

func (d *Reader) openJSON() {
	o := &objects{Reader: d, values: splitter{text: d.lines.text, line: d.lines.number + 1, notes: &d.notes}}
	d.named, d.next, d.buffered = true, o.next, func() bool { return len(o.pending) > 0 }
}

// next implements Reader.Read.
func (o *objects) next() (Row, error) {
	if len(o.pending) == 0 {
		if err := o.read(); errors.Is(err, io.EOF) {
			return Row{}, err
		} else if err != nil {
			return Row{}, atLine(o.line, err)
		}
	}
	one := o.pending[0]
	o.pending = o.pending[1:]
	values, err := o.members(one)
	if err != nil {
		return Row{}, atLine(o.line, err)
	}
	return Row{Line: o.line, Values: values}, nil
}

// read makes the rows of the next value pending.
func (o *objects) read() (err error) {
	var one []byte
	if one, o.line, err = o.values.next(); errors.Is(err, errLong) && !o.started {
		return fmt.Errorf(`%w. If this is a whole table, save it with an object in each line (pandas: orient="records", lines=True)`, err)
	} else if err != nil {
		return err
	}
	one = []byte(decode(string(one)))
	if !json.Valid(one) {
		return fmt.Errorf("not JSON: %w", json.Unmarshal(one, new(any)))
	}
	o.pending = []json.RawMessage{one}
	if !o.started && !o.values.inArray {
		if rows := tableRows(one); len(rows) > 0 && o.values.ended() {
			o.pending = rows
		}
	}
	o.started = true
	return nil
}

// members returns the values of an object. Bytes are left out.
func (o *objects) members(text []byte) (row []Value, err error) {
	if text[0] != '{' {
		return nil, errors.New("not a JSON object")
	}
	if o.encoded, err = jsonwire.AppendArg(o.encoded[:0], object, text); err != nil {
		return nil, err
	}
	r := mpack.NewReader(o.encoded)
	if err := o.datum.Decode(&r); err != nil {
		return nil, err
	}
	row = make([]Value, 0, len(o.datum.Strings)+len(o.datum.Nums))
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
