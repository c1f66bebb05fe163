package kafka

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"time"
	"unicode/utf8"

	"github.com/twmb/avro"
)

// avroToJSON returns the JSON object for an Avro record, as a producer of JSON would have written it.
func avroToJSON(schema *avro.Schema, body []byte) ([]byte, error) {
	var decoded any
	rest, err := schema.Decode(body, &decoded)
	if err != nil {
		return nil, err
	}
	if len(rest) > 0 {
		return nil, fmt.Errorf("%d bytes follow its end", len(rest))
	}
	if _, isObject := decoded.(map[string]any); !isObject {
		return nil, errors.New("it is a single value, not a record with fields")
	}
	if !hasValidTexts(decoded) { // json.Marshal would replace the invalid bytes.
		return nil, errAvroText
	}
	return json.Marshal(plainValue(decoded))
}

var errAvroText = errors.New("a string is not valid UTF-8")

// hasValidTexts reports whether all strings and keys in a decoded value are valid UTF-8.
func hasValidTexts(value any) bool {
	switch v := value.(type) {
	case string:
		return utf8.ValidString(v)
	case map[string]any:
		for name, member := range v {
			if !utf8.ValidString(name) || !hasValidTexts(member) {
				return false
			}
		}
	case []any:
		for _, element := range v {
			if !hasValidTexts(element) {
				return false
			}
		}
	}
	return true
}

// plainValue replaces the decoded values for which encoding/json has no suitable form. A number that is not finite
// becomes a missing value.
func plainValue(value any) any {
	switch v := value.(type) {
	case map[string]any:
		for name, member := range v {
			v[name] = plainValue(member)
		}
	case []any:
		for i, element := range v {
			v[i] = plainValue(element)
		}
	case float32:
		if plainValue(float64(v)) == nil {
			return nil
		}
	case float64:
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return nil
		}
	case *big.Rat: // a decimal
		digits, _ := v.FloatPrec()
		return json.Number(v.FloatString(digits))
	case time.Time:
		return v.Format(time.RFC3339Nano)
	case time.Duration: // a time of day
		return v.Seconds()
	case avro.Duration:
		return v.String()
	case [16]byte: // a UUID
		return fmt.Sprintf("%x-%x-%x-%x-%x", v[:4], v[4:6], v[6:8], v[8:10], v[10:])
	case []byte:
		return map[string]string{"$base64": base64.StdEncoding.EncodeToString(v)}
	}
	return value
}
