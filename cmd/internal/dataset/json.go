package dataset

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/learner/service/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// object is what a row is: the same as a datum in an HTTP request.
var object = &service.Field{Name: "row", Type: &service.Type{Kind: service.Datum}}

// openJSON reads objects, one after the other or in an array. Nested values have
// the names that they have in a datum, such as user/age.
func (d *Reader) openJSON(text *bufio.Reader, start []byte) error {
	d.named = true
	limit := &limited{Reader: text}
	limit.renew()
	objects := json.NewDecoder(limit)
	array := bytes.HasPrefix(bytes.TrimSpace(start), []byte("["))
	if array {
		if _, err := objects.Token(); err != nil {
			return fmt.Errorf("not JSON: %w", err)
		}
	}
	var encoded []byte
	var values datum.Datum
	d.next = func() ([]Value, error) {
		limit.renew()
		if array && !objects.More() {
			return nil, io.EOF
		}
		var one json.RawMessage
		if err := objects.Decode(&one); errors.Is(err, io.EOF) || errors.Is(err, errLong) {
			return nil, err
		} else if err != nil {
			return nil, fmt.Errorf("not JSON: %w", err)
		}
		if one[0] != '{' {
			return nil, errors.New("not a JSON object")
		}
		var err error
		if encoded, err = jsonwire.AppendArg(encoded[:0], object, []byte(decode(string(one)))); err != nil {
			return nil, err
		}
		r := mpack.NewReader(encoded)
		if err := values.Decode(&r); err != nil {
			return nil, err
		}
		return d.members(&values)
	}
	return nil
}

// members returns the values of a datum. Bytes are left out.
func (d *Reader) members(from *datum.Datum) ([]Value, error) {
	row := make([]Value, 0, len(from.Strings)+len(from.Nums))
	for _, s := range from.Strings {
		id, err := d.column(string(s.Key))
		if err != nil {
			return nil, err
		}
		if text := string(s.Value); !cell.Missing(text) {
			row = append(row, Value{Text: text, Kind: Text, Column: id})
		}
	}
	for _, n := range from.Nums {
		id, err := d.column(string(n.Key))
		if err != nil {
			return nil, err
		}
		row = append(row, Value{Number: n.Value, Kind: Number, Column: id})
	}
	return row, nil
}
