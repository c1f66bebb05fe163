package dataset

import (
	"cmp"
	"encoding/json"
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// This file converts the logical types of Kafka Connect and Debezium. They get the same forms as those of Avro:
// a decimal is a number, a date or timestamp is a text in RFC 3339, and a time of day is a number of seconds.

// jsonConverter returns the JSON that replaces a value. A value that does not fit its type stays as it is, such as
// a decimal that its connector has already written as a number. scale is a parameter of the type.
type jsonConverter func(value, scale string) string

// logicalType is a type whose values need a conversion.
type logicalType struct {
	meaning meaning
	convert jsonConverter
}

// meaning is what the values of a logical type stand for.
type meaning int

const (
	decimalNumber meaning = iota
	pointInTime
	sinceMidnight
)

// logicalTypes has the types by their names in a schema. Others, such as ZonedTimestamp, need no conversion.
var logicalTypes = map[string]logicalType{
	"org.apache.kafka.connect.data.Decimal":   {decimalNumber, fixedDecimal},
	"org.apache.kafka.connect.data.Date":      {pointInTime, sinceEpoch(unixDay)},
	"org.apache.kafka.connect.data.Timestamp": {pointInTime, sinceEpoch(time.UnixMilli)},
	"org.apache.kafka.connect.data.Time":      {sinceMidnight, inSeconds(3)},

	"io.debezium.data.VariableScaleDecimal": {decimalNumber, variableDecimal},
	"io.debezium.time.Date":                 {pointInTime, sinceEpoch(unixDay)},
	"io.debezium.time.Timestamp":            {pointInTime, sinceEpoch(time.UnixMilli)},
	"io.debezium.time.MicroTimestamp":       {pointInTime, sinceEpoch(time.UnixMicro)},
	"io.debezium.time.NanoTimestamp":        {pointInTime, sinceEpoch(func(n int64) time.Time { return time.Unix(0, n) })},
	"io.debezium.time.Time":                 {sinceMidnight, inSeconds(3)},
	"io.debezium.time.MicroTime":            {sinceMidnight, inSeconds(6)},
	"io.debezium.time.NanoTime":             {sinceMidnight, inSeconds(9)},
}

// maxConnectDecimal limits the bytes and the scale of a decimal.
const maxConnectDecimal = 1000

// fixedDecimal converts the Base64 of a big-endian integer in two's complement.
func fixedDecimal(value, scale string) string {
	encoded := []byte(value)
	if at, found := Select(encoded, "$base64"); found { // Avro's bytes are written in this form
		encoded = encoded[at.Start:at.End]
	}
	var raw []byte
	if json.Unmarshal(encoded, &raw) != nil || len(raw) == 0 || len(raw) > maxConnectDecimal {
		return value
	}
	places, err := strconv.Atoi(scale)
	if err != nil || places < -maxConnectDecimal || places > maxConnectDecimal {
		return value
	}
	return shiftPoint(rowdata.SignedInteger(raw), places)
}

// variableDecimal converts a struct with a decimal and its scale.
func variableDecimal(value, _ string) string {
	var parts struct{ Scale, Value json.RawMessage }
	if json.Unmarshal([]byte(value), &parts) != nil || parts.Value == nil {
		return value
	}
	if number := fixedDecimal(string(parts.Value), string(parts.Scale)); number != string(parts.Value) {
		return number
	}
	return value
}

// shiftPoint returns all digits of an integer divided by 10 to the power of places.
func shiftPoint(n *big.Int, places int) string {
	exact, _ := new(big.Rat).SetString(n.String() + "e" + strconv.Itoa(-places)) // callers limit the exponent
	digits, _ := exact.FloatPrec()
	return exact.FloatString(digits)
}

// inSeconds returns the converter for a count of fractions of a second, such as 3 places for milliseconds.
func inSeconds(places int) jsonConverter {
	return func(value, _ string) string {
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			return value
		}
		return shiftPoint(big.NewInt(n), places)
	}
}

// sinceEpoch returns the converter for a count of units since 1970.
func sinceEpoch(toTime func(int64) time.Time) jsonConverter {
	return func(value, _ string) string {
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			return value
		}
		text, err := toTime(n).UTC().MarshalJSON()
		if err != nil { // the year has more than four digits, as for PostgreSQL's infinity
			return "null"
		}
		return string(text)
	}
}

func unixDay(days int64) time.Time { return time.Unix(days*rowdata.SecondsPerDay, 0) }

// Conversion says which parts of a JSON value have logical types. It is nil if none has.
type Conversion struct {
	fields   map[string]*Conversion // the conversions of a struct's fields
	elements *Conversion            // the conversion of an array's elements, or of a map's values

	logicalType // zero for a container
	scale       string
}

// LogicalType returns the conversion of the named type, or nil. Only decimals have a scale.
func LogicalType(name, scale string) *Conversion {
	if t, known := logicalTypes[name]; known {
		return &Conversion{logicalType: t, scale: scale}
	}
	return nil
}

// Container returns the conversion of a value with fields or elements, or nil if none of these has one.
func Container(fields map[string]*Conversion, elements *Conversion) *Conversion {
	needed := elements != nil
	for _, f := range fields {
		needed = needed || f != nil
	}
	if !needed {
		return nil
	}
	return &Conversion{fields: fields, elements: elements}
}

// at returns the conversion of the value at a path as for Select, or of the whole value if the path is empty.
func (c *Conversion) at(path string) *Conversion {
	for name := range strings.SplitSeq(path, "/") {
		if c != nil && name != "" {
			c = c.fields[name]
		}
	}
	return c
}

// Apply returns a valid JSON object with its logical types converted. All else stays as it is written.
// forms may be nil.
func (c *Conversion) Apply(object []byte, forms *Forms) []byte {
	if c == nil {
		return object
	}
	w := rewriter{in: literalScanner{rest: string(object)}, out: make([]byte, 0, len(object)), forms: forms}
	w.value(c, "")
	return w.out
}

// rewriter copies JSON, and converts some of its values.
type rewriter struct {
	in    literalScanner
	out   []byte
	forms *Forms
}

// value copies the next value, which belongs to a column. c may be nil.
func (w *rewriter) value(c *Conversion, column string) {
	first := w.in.peek()
	convertsParts := c != nil && c.convert == nil
	isContainer := first == '{' || first == '['
	if convertsParts && isContainer {
		w.container(c, column)
		return
	}

	start := w.in.rest
	w.in.skipValue()
	value := start[:len(start)-len(w.in.rest)]
	if c != nil && c.convert != nil && !w.forms.raw(column, c.meaning) {
		value = c.convert(value, c.scale)
	}
	w.out = append(w.out, value...)
}

// container copies an object or an array.
func (w *rewriter) container(c *Conversion, column string) {
	bracket := w.in.token()
	w.out = append(w.out, bracket...)
	if bracket == "{" && column != "" {
		column += "/"
	}

	for i := 0; w.in.peek() != '}' && w.in.peek() != ']'; i++ {
		if i > 0 {
			w.out = append(w.out, ',')
		}
		name := ""
		if bracket == "{" {
			key := w.in.token()
			w.out = append(append(w.out, key...), ':')
			name = Unquote(key)
		}
		w.value(cmp.Or(c.elements, c.fields[name]), column+name)
	}
	w.out = append(w.out, w.in.token()...)
}
