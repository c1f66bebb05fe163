package cell

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// Notation is how the numbers in a column are written.
type Notation uint8

// The notations of numbers.
const (
	Point   Notation = iota // 1234.5
	Comma                   // 1234,5 or 1.234,5
	Grouped                 // 1,234.5
	Clock                   // 14:30 or 14:30:05, in seconds
	Minutes                 // 3:09 or 1:02:03, in seconds
)

var notationNames = [...]string{"1234.5", "1.234,5", "1,234.5", "h:mm:ss", "m:ss"}

// String returns the notation's name in configurations. The name is a sample value in that notation.
func (n Notation) String() string { return notationNames[n] }

// NotationNamed returns the notation with a name.
func NotationNamed(name string) (Notation, bool) {
	i := slices.Index(notationNames[:], name)
	return Notation(max(i, 0)), i >= 0
}

// HasColons reports whether the notation is one of times of day or durations.
func (n Notation) HasColons() bool { return n == Clock || n == Minutes }

// Parse returns the finite number that a text stands for in exactly this notation.
func (n Notation) Parse(text string) (float64, bool) {
	switch n {
	case Comma:
		whole, fraction, _ := strings.Cut(text, ",")
		whole, ok := ungroup(whole, ".")
		if !ok || strings.Contains(fraction, ".") {
			return 0, false
		}
		return decimal(whole + "." + fraction)
	case Grouped:
		whole, fraction, _ := strings.Cut(text, ".")
		whole, ok := ungroup(whole, ",")
		if !ok {
			return 0, false
		}
		return decimal(whole + "." + fraction)
	case Clock:
		return clockSeconds(text)
	case Minutes:
		return playingSeconds(text)
	default:
		return decimal(text)
	}
}

// MaxExact is the magnitude at which a float64 may start to lose digits of an integer.
const MaxExact = 1e15

// maxNumber is the length of the longest text that is read as a number.
const maxNumber = 400

// Read returns the number that a value in a column with this notation stands for. Plain
// numbers and booleans are valid in every column.
func (n Notation) Read(text []byte) (float64, bool) {
	if len(text) == 0 || len(text) > maxNumber {
		return 0, false
	}
	if c := text[0]; !isDigit(c) && c != '-' && c != '+' && c != '.' && c != ',' {
		return Bool(text)
	}
	if n != Point {
		if x, ok := n.Parse(string(text)); ok {
			return x, true
		}
	}
	return decimal(string(text))
}

// decimal reads a finite number with a decimal point.
func decimal(text string) (float64, bool) {
	if x, ok := ShortDecimal(text); ok {
		return x, true
	}
	for i := range len(text) {
		if c := text[i]; !isDigit(c) && c != '.' && c != '-' && c != '+' && c != 'e' && c != 'E' {
			return 0, false
		}
	}
	x, err := strconv.ParseFloat(text, 64)
	return x, err == nil
}

var powersOfTen = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14}

// ShortDecimal is a shortcut for most numbers in tables: those of up to 15 characters without an
// exponent. Their digits and their power of ten are exact as floats, so one division rounds correctly.
func ShortDecimal(text string) (float64, bool) {
	if len(text) == 0 || len(text) > len(powersOfTen) || !isDigit(text[len(text)-1]) {
		return 0, false
	}
	start, sign := 0, 1.0
	if text[0] == '-' {
		start, sign = 1, -1
	}
	digits, decimals := int64(0), 0
	for i := start; i < len(text); i++ {
		switch c := text[i]; {
		case isDigit(c):
			digits = 10*digits + int64(c-'0')
		case c == '.' && decimals == 0:
			decimals = len(text) - 1 - i
		default:
			return 0, false
		}
	}
	return sign * float64(digits) / powersOfTen[decimals], true
}

func isDigit(b byte) bool { return '0' <= b && b <= '9' }

// HasDigit reports whether a text contains one of 0 to 9.
func HasDigit(text string) bool {
	for i := range len(text) {
		if isDigit(text[i]) {
			return true
		}
	}
	return false
}

// ungroup removes the separators from the groups of thousands.
func ungroup(whole, separator string) (string, bool) {
	groups := strings.Split(whole, separator)
	for i, group := range groups {
		first := strings.TrimLeft(group, "+-")
		if i > 0 && len(group) != 3 || i == 0 && len(groups) > 1 && (len(first) > 3 || first == "" || first[0] == '0') {
			return "", false
		}
	}
	return strings.Join(groups, ""), true
}

// AppendNumber appends the shortest text for a number, without an exponent unless there would be
// many zeros.
func AppendNumber(b []byte, x float64) []byte {
	switch size := math.Abs(x); {
	case x == 0:
		return append(b, '0')
	case size < 1e15 && size >= 1e-6:
		return strconv.AppendFloat(b, x, 'f', -1, 64)
	default:
		return strconv.AppendFloat(b, x, 'g', -1, 64)
	}
}
