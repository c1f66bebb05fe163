package recommender

import (
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// cut limits the number of similar rows to return, or their similarity.
type cut struct {
	size  int
	rate  float32 // fraction of all rows, if above 0
	least float64 // minimum similarity
	all   bool
}

func readSize(r *mpack.Reader, c *call) error {
	n, err := r.Uint32()
	c.cut = cut{size: int(n), least: math.Inf(-1)}
	return err
}

func readScore(r *mpack.Reader, c *call) error {
	least, err := r.Float64()
	c.cut = cut{all: true, least: least}
	return err
}

func readRate(r *mpack.Reader, c *call) error {
	rate, err := r.Float64()
	if err != nil {
		return err
	}
	c.cut = cut{rate: float32(rate), least: math.Inf(-1)}
	if !(0 < c.cut.rate && c.cut.rate <= 1) {
		return errors.New("invalid parameter (expected: 0 < rate <= 1)")
	}
	return nil
}

// limit returns the maximum number of rows to return.
func (c *cut) limit(rows int) int {
	switch {
	case c.all:
		return rows
	case c.rate > 0:
		return int(math.Ceil(float64(float32(rows) * c.rate)))
	default:
		return c.size
	}
}
