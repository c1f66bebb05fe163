package parquetfile

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// isUnusedIndex reports whether a column is an unnamed index of pandas that only numbers or names the rows. An index of
// times is an input, except for a model that has learned without it.
func isUnusedIndex(name string, stored parquet.Type, t arrowType, o Options) bool {
	if !strings.HasPrefix(name, "__index_level_") {
		return false
	}
	hasTimes := t.frequency != "" || stored.Kind() == parquet.Int96 || stored.String() == "DATE" || strings.HasPrefix(stored.String(), "TIMESTAMP")
	_, learned := o.Learned[name]
	return !hasTimes || o.MayLackColumns || len(o.Learned) > 0 && !learned
}

// periods returns the converter that gives each period as its start.
func periods(start func(ordinal int64) time.Time) converter {
	return func(v parquet.Value) (scalar, bool) { return text(rowdata.LocalTime(start(v.Int64()))) }
}

var (
	monthCodes   = strings.Fields("JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC")
	weekdayCodes = strings.Fields("SUN MON TUE WED THU FRI SAT")

	// periodLengths has the codes of both present and earlier releases of pandas.
	periodLengths = map[string]time.Duration{
		"h": time.Hour, "H": time.Hour, "min": time.Minute, "T": time.Minute, "s": time.Second, "S": time.Second,
		"ms": time.Millisecond, "L": time.Millisecond, "us": time.Microsecond, "U": time.Microsecond, "ns": 1, "N": 1,
	}
)

// periodStart returns the function that finds the start of a period with a frequency, or nil if that is unknown.
// pandas numbers periods from 1970, whatever multiple the frequency has. The part of the frequency after a hyphen
// names the end of a year or a week.
func periodStart(frequency string) func(ordinal int64) time.Time {
	unit, end, _ := strings.Cut(strings.TrimLeft(frequency, "0123456789"), "-")
	after := func(months, days int64) time.Time { return time.Unix(0, 0).UTC().AddDate(0, int(months), int(days)) }
	early := int64(11 - slices.Index(monthCodes, cmp.Or(end, "DEC"))) // the months by which a fiscal year is ahead

	switch unit {
	case "Y", "A":
		return func(n int64) time.Time { return after(12*n-early, 0) }
	case "Q":
		return func(n int64) time.Time { return after(3*n-early, 0) }
	case "M":
		return func(n int64) time.Time { return after(n, 0) }
	case "D":
		return func(n int64) time.Time { return after(0, n) }
	case "W": // the week 0 that ends on a Sunday begins on 22 December 1969
		return func(n int64) time.Time { return after(0, 7*n-10+int64(max(slices.Index(weekdayCodes, end), 0))) }
	}
	if length, ok := periodLengths[unit]; ok {
		return func(n int64) time.Time { return time.Unix(0, n*int64(length)).UTC() }
	}
	return nil
}
