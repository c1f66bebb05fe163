package clustering

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// DropUnusable removes the points with numbers that are not finite from a loaded model,
// and describes them.
func (c Clustering) DropUnusable() (dropped []string) {
	m := c.Model
	unusable := func(p *point) bool {
		err := finite.Scan("clustering", appendPoints(nil, []*point{p}, m.keys))
		if err != nil {
			dropped = append(dropped, fmt.Sprintf("the point %.100q (%v)", p.id, err))
		}
		return err != nil
	}
	for i, points := range m.storage.levels {
		m.storage.levels[i] = slices.DeleteFunc(points, unusable)
	}
	for id, points := range m.others {
		m.others[id] = slices.DeleteFunc(points, unusable)
	}
	m.recluster()
	return dropped
}
