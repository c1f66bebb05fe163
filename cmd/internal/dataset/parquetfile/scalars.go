package parquetfile

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// scalar is a value of a Parquet file. A Number may be infinite or NaN, and may have its exact digits in Text.
type scalar rowdata.Value

// isFinite reports whether a value is a text or a finite number.
func (v scalar) isFinite() bool { return v.Number-v.Number == 0 }

// converter converts a value that is not null. It returns false for bytes that it cannot read.
type converter func(parquet.Value) (scalar, bool)

// uses reports whether an element of a list gets a column. Null, NaN and unreadable bytes get none.
func (convert converter) uses(stored parquet.Value) bool {
	if stored.IsNull() {
		return false
	}
	v, ok := convert(stored)
	return ok && v.isFinite()
}

func number(x float64) (scalar, bool) { return scalar{Number: x, Kind: rowdata.Number}, true }

func text(s string) (scalar, bool) { return scalar{Text: s}, utf8.ValidString(s) }

// converterOf returns the converter for a type. perSecond is the units in a second if the integers are durations, and
// otherwise 0. zone is that of timestamps, and may be nil.
func converterOf(t parquet.Type, perSecond float64, zone *time.Location) converter {
	var logical format.LogicalTypeValue
	if l := t.LogicalType(); l != nil {
		logical = l.Value
	}
	switch converted := t.ConvertedType(); {
	case converted != nil && *converted == deprecated.Interval:
		return interval
	case perSecond > 0 && t.Kind() == parquet.Int64:
		return func(v parquet.Value) (scalar, bool) { return number(float64(v.Int64()) / perSecond) }
	case t.Kind() == parquet.Int96:
		return func(v parquet.Value) (scalar, bool) { return text(rowdata.ZonedTime(julianTime(v.Int96()), zone)) }
	}
	switch l := logical.(type) {
	case *format.DecimalType:
		return func(v parquet.Value) (scalar, bool) { return decimal(v, int(l.Scale)) }
	case *format.DateType:
		return func(v parquet.Value) (scalar, bool) {
			return text(rowdata.LocalTime(time.Unix(integer(v)*rowdata.SecondsPerDay, 0)))
		}
	case *format.TimeType:
		return func(v parquet.Value) (scalar, bool) { return text(rowdata.TimeOfDay(timestamp(integer(v), l.Unit))) }
	case *format.TimestampType:
		if zone == nil && l.IsAdjustedToUTC {
			zone = time.UTC
		}
		return func(v parquet.Value) (scalar, bool) {
			return text(rowdata.ZonedTime(timestamp(v.Int64(), l.Unit), zone))
		}
	case *format.UUIDType:
		return uuid
	case *format.Float16Type:
		return func(v parquet.Value) (scalar, bool) {
			return number(float16(binary.LittleEndian.Uint16(v.ByteArray())))
		}
	case *format.IntType:
		if !l.IsSigned {
			return unsigned
		}
	}
	return physical
}

// physical converts a value without a logical type. Integers are texts, so that an id keeps all its digits.
func physical(v parquet.Value) (scalar, bool) {
	switch v.Kind() {
	case parquet.ByteArray, parquet.FixedLenByteArray:
		return scalar{Text: string(v.ByteArray()), Kind: rowdata.String}, utf8.Valid(v.ByteArray())
	case parquet.Boolean:
		return text(strconv.FormatBool(v.Boolean()))
	case parquet.Double:
		return number(v.Double())
	case parquet.Float: // converted by its shortest decimal form, so that 0.1 stays 0.1
		x, _ := strconv.ParseFloat(strconv.FormatFloat(float64(v.Float()), 'g', -1, 32), 64)
		return number(x)
	}
	return text(strconv.FormatInt(integer(v), 10))
}

func integer(v parquet.Value) int64 {
	if v.Kind() == parquet.Int32 {
		return int64(v.Int32())
	}
	return v.Int64()
}

func unsigned(v parquet.Value) (scalar, bool) {
	if v.Kind() == parquet.Int32 {
		return text(strconv.FormatUint(uint64(v.Uint32()), 10))
	}
	return text(strconv.FormatUint(v.Uint64(), 10))
}

func uuid(v parquet.Value) (scalar, bool) {
	b := v.ByteArray()
	return text(fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:]))
}

// interval converts months of 30 days, days and milliseconds to seconds.
func interval(v parquet.Value) (scalar, bool) {
	part := func(i int) float64 { return float64(binary.LittleEndian.Uint32(v.ByteArray()[4*i:])) }
	return number((30*part(0)+part(1))*rowdata.SecondsPerDay + part(2)/1000)
}

// maxDecimal limits the bytes and the scale of a decimal number.
const maxDecimal = 100

// decimal converts a decimal number. Without a fraction, it is a text like other integers.
func decimal(v parquet.Value, scale int) (scalar, bool) {
	n := new(big.Int)
	if kind := v.Kind(); scale < 0 || scale > maxDecimal {
		return scalar{}, false
	} else if kind == parquet.Int32 || kind == parquet.Int64 {
		n.SetInt64(integer(v))
	} else if b := v.ByteArray(); len(b) > maxDecimal {
		return scalar{}, false
	} else {
		n = rowdata.SignedInteger(b)
	}
	if scale == 0 {
		return text(n.String())
	}
	digits := fmt.Sprintf("% 0*d", scale+2, n) // with a sign or a blank, and a digit before the point
	digits = strings.TrimSpace(digits[:len(digits)-scale] + "." + digits[len(digits)-scale:])
	x, _ := strconv.ParseFloat(digits, 64)
	return scalar{Text: digits, Number: x, Kind: rowdata.Number}, true
}

// float16 returns the shortest decimal number that rounds to a number of half precision, or NaN if
// that is not finite.
func float16(bits uint16) float64 {
	exact := func(bits int) float64 {
		if bits < 1<<10 {
			return math.Ldexp(float64(bits), -24)
		}
		return math.Ldexp(float64(1<<10|bits&(1<<10-1)), bits>>10-25)
	}
	size := int(bits & 0x7fff)
	if size >= 0x7c00 {
		return math.NaN()
	}
	x := exact(size)
	low, high := (exact(size-1)+x)/2, (exact(size+1)+x)/2
	for digits := 1; ; digits++ {
		if y, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'g', digits, 64), 64); low < y && y < high {
			return math.Copysign(y, float64(int16(bits)))
		}
	}
}

func timestamp(n int64, unit format.TimeUnit) time.Time {
	switch unit.Value.(type) {
	case *format.MilliSeconds:
		return time.UnixMilli(n)
	case *format.MicroSeconds:
		return time.UnixMicro(n)
	}
	return time.Unix(0, n)
}

// julianTime returns the time for nanoseconds and a Julian day.
func julianTime(x deprecated.Int96) time.Time {
	const unixDay = 2440588
	return time.Unix((int64(x[2])-unixDay)*rowdata.SecondsPerDay, int64(x[1])<<32|int64(x[0]))
}
