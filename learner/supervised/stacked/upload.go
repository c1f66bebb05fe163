package stacked

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/rows"
)

// upload is a run of rows with the same category, such as one customer's. It is a burst even if its labels or targets are
// distributed as usual. Only one category is watched at a time. When a row lacks it, a random category of that row takes its
// place.
type upload struct {
	category uint64  // the hash of the watched category
	rows     float64 // how many consecutive latest rows have had the category
}

// inUpload adds a row to the current upload or begins another, and reports whether the run is too long for chance.
func (a *arrivals) inUpload(e *ensemble, x *example) bool {
	const (
		shortest = 8    // the fewest rows of an upload
		longest  = 4096 // the most; a longer run is the new normal
		common   = 0.75 // a category with this share of all rows is too common to be a group
		evidence = 16   // the negative logarithm of the probability below which a run is not a coincidence
	)
	u := &a.upload
	if len(x.Categories) == 0 {
		return false
	}

	continues := slices.ContainsFunc(x.Categories, func(c rows.Category) bool { return c.Hash == u.category })
	if !continues {
		*u = upload{category: x.Categories[x.random>>32%uint64(len(x.Categories))].Hash}
	}
	u.rows++
	if u.rows < shortest {
		return false
	}

	// A common category would be watched forever, and keep the others from being noticed.
	share := (float64(e.linear.Count(e.linear.Index().Find(u.category))) + 1) / (e.rows() + 1)
	if share >= common {
		*u = upload{}
		return false
	}

	// In shuffled rows, a run of this length has the probability share^rows.
	return u.rows <= longest && -u.rows*math.Log(share) > evidence
}
