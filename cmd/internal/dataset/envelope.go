package dataset

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// ErrNoRow is the error for an envelope that has null in place of its row, as for a deletion in a database's changes.
var ErrNoRow = errors.New("the envelope has no row")

// Span is a part of a text.
type Span struct{ Start, End int }

// Select returns the span of the value at a path such as payload/after in a valid JSON object, or of a null on the way there.
func Select(object []byte, path string) (at Span, found bool) {
	text := string(object)
	at = Span{End: len(text)}
	for name := range strings.SplitSeq(path, "/") {
		if text[at.Start] != '{' {
			return at, text[at.Start] == 'n'
		}
		if at, found = memberOf(text, at.Start, name); !found {
			return at, false
		}
	}
	return at, true
}

// memberOf returns the span of a member's value in the object that begins at start in a text.
func memberOf(text string, start int, name string) (Span, bool) {
	s := literalScanner{rest: text[start:]}
	s.token()
	for s.peek() != '}' {
		key := Unquote(s.token())
		s.peek()
		from := len(text) - len(s.rest)
		s.skipValue()
		if key == name {
			return Span{from, len(text) - len(s.rest)}, true
		}
	}
	return Span{}, false
}

// skipValue reads a literal, an object or an array.
func (s *literalScanner) skipValue() {
	for depth := 0; ; {
		switch s.token() {
		case "{", "[":
			depth++
		case "}", "]":
			depth--
		}
		if depth == 0 {
			return
		}
	}
}

// unwrap returns the row in an object, as Options.Record says.
func (o *objects) unwrap(object []byte) ([]byte, error) {
	if o.record.Path == "" {
		return o.convert(object, object, ""), nil
	}
	if !json.Valid(object) {
		return nil, errNoObject
	}
	at, found := Select(object, o.record.Path)
	switch {
	case !found && o.record.Optional:
		return o.convert(object, object, ""), nil
	case !found:
		return nil, fmt.Errorf("the record has no member %q, which --record names", rowdata.Short(o.record.Path))
	case object[at.Start] == 'n':
		return nil, ErrNoRow
	case object[at.Start] != '{':
		return nil, fmt.Errorf("the member %q, which --record names, is not an object", rowdata.Short(o.record.Path))
	}
	return o.convert(object, object[at.Start:at.End], o.record.Path), nil
}

// convert converts the logical types in the row that an object has at a path.
func (o *objects) convert(object, row []byte, path string) []byte {
	c := o.declared
	if o.record.Raw || c == nil && path == "" {
		return row
	}
	if c == nil && strings.HasPrefix(path, "payload") {
		c = o.conversion(object)
	}
	return c.at(path).Apply(row, o.record.Forms)
}

// maxConversions is how many schemas of envelopes a reader remembers.
const maxConversions = 8

// conversion returns the conversion for a valid object, if the object is an envelope of Kafka Connect with a schema.
func (o *objects) conversion(object []byte) *Conversion {
	at, found := Select(object, "schema")
	if !found {
		return nil
	}
	text := object[at.Start:at.End]
	if c, known := o.conversions[string(text)]; known {
		return c
	}

	var schema connectSchema
	_ = json.Unmarshal(text, &schema) // parts with another form declare no logical types
	c := Container(map[string]*Conversion{"payload": schema.conversion()}, nil)

	if o.conversions == nil || len(o.conversions) == maxConversions {
		o.conversions = map[string]*Conversion{}
	}
	o.conversions[string(text)] = c
	return c
}

// connectSchema is a type in an envelope of Kafka Connect.
type connectSchema struct {
	Field         string // its name in a struct
	Name          string // the name of a logical type
	Parameters    struct{ Scale any }
	Fields        []connectSchema
	Items, Values *connectSchema // the types of an array's items and of a map's values
}

func (s *connectSchema) conversion() *Conversion {
	if s == nil {
		return nil
	}
	if c := LogicalType(s.Name, fmt.Sprint(s.Parameters.Scale)); c != nil {
		return c
	}

	fields := map[string]*Conversion{}
	for _, f := range s.Fields {
		fields[f.Field] = f.conversion()
	}
	return Container(fields, cmp.Or(s.Items, s.Values).conversion())
}

// Record says where JSON objects have their rows. With the zero value, each object is a row itself.
type Record struct {
	Path     string // the path of the member with the row, such as payload/after
	Optional bool   // whether an object without that member is a row itself
	Raw      bool   // whether the logical types of Kafka Connect stay as they are written

	// Forms says which columns the model has learned unconverted. It may be nil.
	Forms *Forms
}
