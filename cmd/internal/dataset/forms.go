package dataset

import (
	"encoding/base64"
	"strconv"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// Forms describes the values that a model has learned. A stored model may have learned the logical types as they are written,
// and would not recognize the converted values.
type Forms struct {
	RawTimes bool               // Whether all dates and times stay as counts, for a model that records no columns.
	Numbers  map[string]float64 // The largest value of each column of numbers.
	Texts    map[string]string  // A frequent value of each other column.
}

// mayLackColumns reports whether the model may have edition 1, which cannot say how it has learned a value. f may be nil.
func (f *Forms) mayLackColumns() bool { return f != nil && f.RawTimes }

// raw reports whether a column must stay as it is written. f may be nil.
func (f *Forms) raw(column string, m meaning) bool {
	if f == nil {
		return false
	}

	largest, isNumber := f.Numbers[column]
	text, isText := f.Texts[column]
	if isText {
		n, err := strconv.ParseFloat(text, 64)
		largest, isNumber = n, err == nil
	}

	switch m {
	case pointInTime:
		return f.RawTimes || isNumber
	case sinceMidnight:
		return f.RawTimes || largest > rowdata.SecondsPerDay
	default:
		return isText && !isNumber && isBase64(text)
	}
}

func isBase64(text string) bool {
	decoded, err := base64.StdEncoding.DecodeString(text)
	return err == nil && len(decoded) > 0
}
