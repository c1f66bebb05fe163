package kafka

import (
	"math"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/finite"
)

// shapes are those of the rows that a model has accepted. If it refuses a row within a call, it is unknown
// how many others it has learned. So a row with a new shape gets a call of its own.
type shapes map[uint64]bool

// maxShapes is the number of shapes from which on none counts as new.
const maxShapes = 1000

func (s shapes) isNew(shape uint64) bool { return shape != 0 && len(s) < maxShapes && !s[shape] }

// shapeOf returns a hash of what models usually refuse in a row: the length and the types of
// its arrays, and huge numbers. It is 0 if there are none. names are those of the columns.
func shapeOf(row dataset.Row, names []string) (hash uint64) {
	for i := range row.Values {
		v, class := &row.Values[i], uint64(0)
		switch {
		case !finite.Ok(v.Number):
			class = 4
		case math.Abs(v.Number) >= cell.MaxExact && v.Text == "":
			class = 5
		case strings.HasSuffix(names[v.Column], "]"):
			class = uint64(v.Kind)
		default:
			continue
		}
		x := (uint64(v.Column)<<3 | class) * 0x9e3779b97f4a7c15
		hash += x ^ x>>32
	}
	return hash
}
