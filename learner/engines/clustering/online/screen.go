package online

import "github.com/jubatus/jubatus-go/learner/kernels/layers"

// screen bounds the squared distances between the rows and the centers of a problem from below.
// Where panels do not pay, it has no panels, and all bounds are 0.
type screen struct {
	rows, centers *panel
	rowProbes     []probe // kept, because each pass over the rows needs them
	centerProbe   probe
	byCenter      []float64
	byRow         [layers.Width]float64
}

// screenPays reports whether panels save time for k clusters of the rows.
func screenPays(rows []row, k int) bool {
	const leastClusters, leastCoordinates = 6, 32 // leastCoordinates counts the coordinates of all centers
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
	s.rowProbes = make([]probe, len(rows))
	for i := range rows {
		s.rowProbes[i].set(rows[i].dense, origin)
		s.rows.set(i, &s.rowProbes[i])
	}
}

// setCenters sets the groups whose distances boundCenters bounds.
func (s *screen) setCenters(all groups) {
	for label := range all {
		s.setCenter(label, &all[label])
	}
}

// setCenter must be called when a group passed to setCenters has changed.
func (s *screen) setCenter(label int, g *group) {
	if s.centers != nil {
		s.aim(&s.centerProbe, g)
		s.centers.set(label, &s.centerProbe)
	}
}

// boundCenters returns the bounds for a row by label. They are valid until the next call.
func (s *screen) boundCenters(row int) []float64 {
	if s.centers != nil {
		s.centers.bound(s.byCenter, 0, &s.rowProbes[row])
	}
	return s.byCenter
}

// aim sets a probe to the center of a group.
func (s *screen) aim(q *probe, g *group) {
	if s.rows != nil {
		q.set(g.mean, s.rows.origin)
	}
}

// boundRows returns the bounds for a center and the block of rows that begins at first. They are valid until the next call.
func (s *screen) boundRows(first int, center *probe) *[layers.Width]float64 {
	if s.rows != nil {
		s.rows.bound(s.byRow[:], first, center)
	}
	return &s.byRow
}
