// Package finite defines which numbers engines learn from. An infinity or NaN would ruin the whole model and, through
// MIX, spread to all servers. So would a number whose square, or product with another number, overflows.
package finite

import (
	"fmt"
	"math"
)

// Limit is the largest absolute value of a number to learn from, and of a single
// change of a weight. It leaves room for the sixth power.
const Limit = 1e50

// Ok reports whether x is a number within the limit.
func Ok(x float64) bool { return math.Abs(x) <= Limit }

// Error is the error for a number that fails Ok.
type Error struct {
	Name  string // the number's key, or a description of it
	Value float64
}

// Error names the number.
func (e *Error) Error() string {
	if math.IsNaN(e.Value) || math.IsInf(e.Value, 0) {
		return fmt.Sprintf("%s is not a finite number: %v", e.Name, e.Value)
	}
	return fmt.Sprintf("%s is too large: %v is beyond ±%v", e.Name, e.Value, Limit)
}

// Check returns an *Error unless x is ok.
func Check(name string, x float64) error {
	if Ok(x) {
		return nil
	}
	return &Error{name, x}
}
