package online

import "github.com/jubatus/jubatus-go/learner/internal/methods/layers"

// screen bounds the squared distances between the rows and the centers of a problem from below. Where panels do not pay,
// it has none, and all bounds are 0.
type screen struct {
	rows, centers *panel
	probe         probe
	byCenter      []float64
	byRow         [layers.Width]float64
}

// screenPays reports whether panels save time for k clusters of some rows.
func screenPays(rows []row, k int) bool {
	const leastClusters, leastCoordinates = 6, 32 // of all centers
	bounded := 0
	for i := range rows {
		if r := &rows[i]; !r.holes && len(r.dense) > len(r.sparse) {
			bounded++
		}
	}
	return k >= leastClusters && k*len(rows[0].dense) >= leastCoordinates && 2*bounded > len(rows)
}

// addPanels makes the bounds useful. origin is about the mean of the rows.
func (s *screen) addPanels(rows []row, origin []float64) {
	s.rows = newPanel(origin, len(rows))
	s.centers = newPanel(origin, len(s.byCenter))
	for i := range rows {
		s.probe.set(rows[i].dense, origin)
		s.rows.set(i, &s.probe)
	}
}

// setCenters makes some groups those of boundCenters.
func (s *screen) setCenters(all groups) {
	for label := range all {
		s.setCenter(label, &all[label])
	}
}

// setCenter must be called when one of these groups has changed.
func (s *screen) setCenter(label int, g *group) {
	if s.centers != nil {
		s.aim(&s.probe, g)
		s.centers.set(label, &s.probe)
	}
}

// boundCenters returns the bounds for a row by label. They are valid until the next call.
func (s *screen) boundCenters(r *row) []float64 {
	if s.centers != nil {
		s.probe.set(r.dense, s.centers.origin)
		s.centers.bound(s.byCenter, 0, &s.probe)
	}
	return s.byCenter
}

// aim sets a probe to the center of a group.
func (s *screen) aim(q *probe, g *group) {
	if s.rows != nil {
		q.set(g.mean, s.rows.origin)
	}
}

// boundRows returns the bounds for a center and the block of rows that begins with one. They are valid until the next call.
func (s *screen) boundRows(first int, center *probe) *[layers.Width]float64 {
	if s.rows != nil {
		s.rows.bound(s.byRow[:], first, center)
	}
	return &s.byRow
}
