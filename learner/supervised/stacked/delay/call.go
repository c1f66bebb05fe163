package delay

import (
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Call tracks which call each example belongs to. It must count all examples, with or without a
// time. The zero value has counted none.
type Call struct {
	number     float64
	size, left float64
}

// Count counts an example of a call with batch examples. A batch of 0 means a single example.
func (c *Call) Count(batch uint64) {
	size := float64(max(batch, 1))
	if c.left <= 0 || size != c.size {
		*c = Call{c.number + 1, size, size}
	}
	c.left--
}

func (c *Call) numbers() []*float64 { return []*float64{&c.number, &c.size, &c.left} }

// Append appends the call as an array of numbers.
func (c *Call) Append(b []byte) []byte { return flat.AppendFields(b, c.numbers()) }

// ReadCall reads what Call.Append wrote.
func ReadCall(from *mpack.Decoder) (c Call) {
	flat.ReadFields(from, c.numbers(), largest)
	return c
}
