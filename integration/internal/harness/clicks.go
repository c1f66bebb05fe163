package harness

import (
	"fmt"
	"math"
	"math/rand/v2"

	"github.com/jubatus/jubatus-go/rpc/datum"
)

// Click is a row with numbers, and categories of which few are frequent and many are rare.
type Click struct {
	Numbers    [13]float64
	Categories [26]int
	Clicked    bool
}

// NewClick returns a random row.
func NewClick(random *rand.Rand) (c Click) {
	for i := range c.Numbers {
		c.Numbers[i] = math.Round(1000*random.NormFloat64()) / 1000
	}
	for i := range c.Categories {
		c.Categories[i] = int(math.Mod(math.Pow(1-random.Float64(), -2), 10000))
	}
	score := c.Numbers[0] + random.NormFloat64()
	c.Clicked = score > 1 || score > 0 && c.Categories[0] == 1
	return c
}

// Columns yields the names and values of the row, without its label.
func (c Click) Columns(yield func(string, any) bool) {
	for i, x := range c.Numbers {
		if !yield(fmt.Sprint("n", i), x) {
			return
		}
	}
	for i, n := range c.Categories {
		if !yield(fmt.Sprint("c", i), fmt.Sprint("v", n)) {
			return
		}
	}
}

// Encode returns the row as a datum in MessagePack.
func (c Click) Encode() []byte {
	var e datum.Encoder
	for name, value := range c.Columns {
		if x, ok := value.(float64); ok {
			e.AddNum([]byte(name), x)
		} else {
			datum.AddString(&e, []byte(name), value.(string))
		}
	}
	return e.Append(nil)
}
