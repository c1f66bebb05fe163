package dataset

import (
	"encoding/json"
	"math/big"
	"strconv"
	"time"
)

// This file converts the logical types of Kafka Connect and Debezium. They get the same forms as those of Avro:
// a decimal is a number, a date or timestamp is a text in RFC 3339, and a time of day is a number of seconds.

// jsonConverter returns the JSON that replaces a value. One that does not fit its type stays as it is,
// such as a decimal that its connector has already written as a number. scale is a parameter of the type.
type jsonConverter func(value, scale string) string

// logicalTypes has the converters by the name in a schema. Other types, such as ZonedTimestamp, need none.
var logicalTypes = map[string]jsonConverter{
	"org.apache.kafka.connect.data.Decimal":   fixedDecimal,
	"org.apache.kafka.connect.data.Date":      sinceEpoch(unixDay),
	"org.apache.kafka.connect.data.Timestamp": sinceEpoch(time.UnixMilli),
	"org.apache.kafka.connect.data.Time":      inSeconds(3),

	"io.debezium.data.VariableScaleDecimal": variableDecimal,
	"io.debezium.time.Date":                 sinceEpoch(unixDay),
	"io.debezium.time.Timestamp":            sinceEpoch(time.UnixMilli),
	"io.debezium.time.MicroTimestamp":       sinceEpoch(time.UnixMicro),
	"io.debezium.time.NanoTimestamp":        sinceEpoch(func(n int64) time.Time { return time.Unix(0, n) }),
	"io.debezium.time.Time":                 inSeconds(3),
	"io.debezium.time.MicroTime":            inSeconds(6),
	"io.debezium.time.NanoTime":             inSeconds(9),
}

// maxConnectDecimal limits the bytes and the scale of a decimal.
const maxConnectDecimal = 1000

// fixedDecimal converts the Base64 of a big-endian integer in two's complement.
func fixedDecimal(value, scale string) string {
	encoded := []byte(value)
	if at, found := Select(encoded, "$base64"); found { // as bytes of Avro are written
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
	return shiftPoint(signedInteger(raw), places)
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

func unixDay(days int64) time.Time { return time.Unix(days*24*60*60, 0) }

// Conversion says which parts of a JSON value have logical types. It is nil if none has.
type Conversion struct {
	fields   map[string]*Conversion // of a struct
	elements *Conversion            // of an array, or the values of a map

	convert jsonConverter
	scale   string
}

// LogicalType returns the conversion of the type with a name, or nil. Only decimals have a scale.
func LogicalType(name, scale string) *Conversion {
	if convert := logicalTypes[name]; convert != nil {
		return &Conversion{convert: convert, scale: scale}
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

// Apply returns a valid JSON object with its logical types converted. All else stays as it is written.
func (c *Conversion) Apply(object []byte) []byte {
	if c == nil {
		return object
	}
	return c.appendValue(make([]byte, 0, len(object)), &literalScanner{rest: string(object)})
}

// appendValue reads a value, and appends its converted form.
func (c *Conversion) appendValue(b []byte, s *literalScanner) []byte {
	first := s.peek()
	if c != nil && c.convert == nil && (first == '{' || first == '[') {
		return c.appendContainer(b, s)
	}

	start := s.rest
	s.skipValue()
	value := start[:len(start)-len(s.rest)]
	if c != nil && c.convert != nil {
		value = c.convert(value, c.scale)
	}
	return append(b, value...)
}

func (c *Conversion) appendContainer(b []byte, s *literalScanner) []byte {
	bracket := s.token()
	b = append(b, bracket...)

	for i := 0; s.peek() != '}' && s.peek() != ']'; i++ {
		if i > 0 {
			b = append(b, ',')
		}
		inner := c.elements
		if bracket == "{" {
			key := s.token()
			b = append(append(b, key...), ':')
			if inner == nil {
				inner = c.fields[Unquote(key)]
			}
		}
		b = inner.appendValue(b, s)
	}
	return append(b, s.token()...)
}
