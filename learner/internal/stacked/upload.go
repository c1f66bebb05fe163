package stacked

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/internal/rows"
)

// upload is a run of rows with the same category, such as one customer's. It is a burst even if its labels or targets
// are distributed as usual. Only one category is watched at a time, until a row lacks it.
type upload struct {
	category uint64 // its hash
	rows     float64
}

// inUpload adds a row to the current upload or begins another, and reports whether that is beyond chance.
func (m *Model) inUpload(x *example) bool {
	const (
		shortest, longest = 8, 4096 // rows; a longer run is the new normal
		common            = 0.75    // the share from which on a category is no group
		evidence          = 16      // as a log likelihood ratio
	)
	u := &m.upload
	if len(x.Categories) == 0 {
		return false
	}
	if !slices.ContainsFunc(x.Categories, func(c rows.Category) bool { return c.Hash == u.category }) {
		*u = upload{category: x.Categories[x.random>>32%uint64(len(x.Categories))].Hash}
	}
	u.rows++
	if u.rows < shortest {
		return false
	}
	share := (float64(m.linear.Count(m.linear.Index().Find(u.category))) + 1) / (m.rows() + 1)
	if share >= common {
		*u = upload{}
		return false
	}
	return u.rows <= longest && -u.rows*math.Log(share) > evidence
}
