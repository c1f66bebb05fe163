// Package online is k-means for a stream of points. It keeps a bounded sample, and clusters it again
// whenever it has changed enough. In between, each point moves its nearest center. The clusters
// depend only on the points and their order, and queries change nothing.
package online

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Stream contains a sample of the points that were added, and their clusters.
type Stream struct {
	config   Config
	sample   Sample
	revision uint64
	fit      fit
	groups   groups
	novelty  float64 // the total novelty of the points since the last revision
	memory   Memory
}

// fit is what a revision has found, besides the labels.
type fit struct {
	space   *space
	points  int     // how many points, from the start of the sample, were clustered
	slots   int     // the slots that the clustered points occupy
	limit   float64 // see problem.limit
	typical float64 // the expected squared distance of a further point from its center
}

// Memory is reused from query to query.
type Memory struct{ placer placer }

// New returns a stream without points.
func New(c Config) *Stream { return &Stream{config: c} }

// Clone returns a copy that can be changed independently.
func (s *Stream) Clone() *Stream {
	c := *s
	c.sample.entries, c.groups, c.memory = slices.Clone(s.sample.entries), s.groups.clone(), Memory{}
	return &c
}

// Sample returns the points. The caller must not change them.
func (s *Stream) Sample() *Sample { return &s.sample }

// Revision returns how often the sample has been clustered.
func (s *Stream) Revision() uint64 { return s.revision }

// A point's novelty is its squared distance from its center relative to the typical one, from 1 to
// maxNovelty. Points of a new cluster therefore cause a revision soon.
const maxNovelty = 32

// due returns the novelty at which a sample is clustered again: an eighth of its slots if it is small, and nearly all of
// them if it is large. So the cost of revisions per point is constant.
func due(slots int) int { return max(slots/8, slots-300) }

// dueEarly is like due, but is at most a quarter of the slots.
func dueEarly(slots int) int { return max(slots/8, (slots-2000)/4) }

// Add adds a point.
func (s *Stream) Add(p *Point) { s.add(p, due) }

// AddAndReviseEarly is like Add with the more frequent revisions of release 1.9.0. The servers of a cluster only find
// the same clusters if they revise at the same points, so they need it to replay the results of MIX that it has journaled.
func (s *Stream) AddAndReviseEarly(p *Point) { s.add(p, dueEarly) }

func (s *Stream) add(p *Point, due func(slots int) int) {
	s.sample.Add(p)
	if s.revision > 0 {
		s.follow(&s.sample.entries[s.sample.Len()-1])
	}
	if s.novelty >= float64(due(s.fit.slots)) {
		s.revise()
	}
}

// follow adds a point to its nearest cluster, or to one that is still empty.
func (s *Stream) follow(e *entry) {
	r := s.memory.placer.place(s.fit.space, e.Features)
	label, d2 := s.groups.nearest(r)
	novelty := 1.0
	if !r.known && len(e.Features) > 0 {
		novelty = maxNovelty
	} else if d2+r.rest2 > s.fit.typical {
		novelty = min((d2+r.rest2)/s.fit.typical, maxNovelty)
	}
	s.novelty += float64(novelty * float64(e.slots()))
	if empty := slices.IndexFunc(s.groups, func(g group) bool { return g.n == 0 }); empty >= 0 && d2 > 0 {
		label = empty
	} else if d2 >= s.fit.limit {
		return
	}
	e.label = label
	s.groups[label].add(r, 1)
}

// revise trims the sample and clusters it.
func (s *Stream) revise() {
	recent := s.sample.entries[s.fit.points].stamp
	s.sample.Trim(s.config)
	p, earlier := s.problem(s.sample.entries)
	if screenPays(p.rows, p.k) {
		p.screen.addPanels(p.rows, p.mean)
	}
	labels := p.solve(slices.Clone(earlier), rand.New(rand.NewPCG(s.revision, s.sample.clock)))
	// Recent points may have been in a cluster only because their own cluster did not exist yet.
	renumber(labels, earlier, p.k, func(i int) int {
		if s.sample.entries[i].stamp >= recent {
			return 1
		}
		return maxNovelty
	})
	s.revision++
	s.adopt(p, labels)
}

// problem returns the problem of clustering points, and their present labels.
func (s *Stream) problem(entries []entry) (*problem, []int) {
	const maxCoordinates, minFeatures = 1 << 20, 1 << 12 // limits for all centers together, and for one center
	space, rows := newSpace(entries, max(maxCoordinates/s.config.K, minFeatures))
	labels := make([]int, len(entries))
	for i, e := range entries {
		labels[i] = e.label
	}
	return newProblem(space, rows, s.config.K), labels
}

// adopt makes a solution for the first points of the sample the current clustering.
func (s *Stream) adopt(p *problem, labels []int) {
	found := p.evaluate(labels)
	s.fit = fit{space: p.space, points: len(labels), limit: p.limit, typical: math.Inf(1)}
	s.groups, s.novelty = found.groups, 0
	for i, label := range labels {
		s.sample.entries[i].label = label
		s.fit.slots += s.sample.entries[i].slots()
		found.cost += p.rows[i].rest2
	}
	if free := len(labels) - p.k; free > 0 {
		s.fit.typical = found.cost / float64(free)
	}
}

// Len returns the number of clusters. It is less than k while there are fewer different points.
func (s *Stream) Len() int {
	n := len(s.groups)
	for n > 0 && s.groups[n-1].n == 0 {
		n--
	}
	return n
}

// IgnoredFeatures returns how many features were too rare to get one of the limited coordinates in the last revision.
func (s *Stream) IgnoredFeatures() int {
	space := s.fit.space
	if space == nil {
		return 0
	}
	return len(space.axes) - len(space.blank) - space.sparse
}

// Nearest returns the cluster nearest to a point, and the distance from its center. There must be a
// cluster. known reports whether the clustered points have any of the point's keys.
func (s *Stream) Nearest(f Features, m *Memory) (cluster int, distance float64, known bool) {
	r := m.placer.place(s.fit.space, f)
	cluster, d2 := s.groups.nearest(r)
	return cluster, math.Sqrt(d2 + r.rest2), r.known
}

// Members returns the points of the sample by their nearest clusters.
func (s *Stream) Members() [][]*Point {
	var m Memory
	all := make([][]*Point, s.Len())
	for p := range s.sample.Points {
		cluster, _, _ := s.Nearest(p.Features, &m)
		all[cluster] = append(all[cluster], p)
	}
	return all
}

// MembersOf returns the members of one cluster, as in Members.
func (s *Stream) MembersOf(cluster int) (members []*Point) {
	var p placer
	for _, e := range s.sample.entries {
		r := p.place(s.fit.space, e.Features)
		if e.label != none && s.groups[e.label].distance2(r) < s.groups[cluster].distance2(r) {
			continue // this spares most points the search
		}
		if nearest, _ := s.groups.nearest(r); nearest == cluster {
			members = append(members, e.Point)
		}
	}
	return members
}

// Append appends [revision, sample, [label…]], with a label for each point of the last revision.
func (s *Stream) Append(b []byte) []byte {
	b = s.sample.Append(mpack.AppendUint(mpack.AppendArrayHeader(b, 3), s.revision))
	b = mpack.AppendArrayHeader(b, s.fit.points)
	for _, e := range s.sample.entries[:s.fit.points] {
		b = mpack.AppendInt(b, int64(e.label))
	}
	return b
}

var errLabels = errors.New("the clusters do not fit the points or the parameter k")

// Read reads what Append wrote, and restores the centers exactly.
func Read(d *mpack.Decoder, c Config) *Stream {
	s := New(c)
	d.ArrayOf(3)
	s.revision, s.sample = d.Uint64(), ReadSample(d)
	n, entries, labeled := d.Array(), s.sample.entries, false
	for i := range min(n, len(entries)) {
		if entries[i].label = int(d.Int32()); entries[i].label < none || entries[i].label >= c.K {
			d.Fail(errLabels)
		}
		labeled = labeled || entries[i].label != none
	}
	if n > len(entries) || labeled != (len(entries) > 0) || labeled != (s.revision > 0) || s.revision > math.MaxInt64 {
		d.Fail(errLabels)
	}
	if d.Err() != nil || !labeled {
		return s
	}
	s.adopt(s.problem(entries[:n]))
	for i := n; i < len(entries); i++ {
		s.follow(&entries[i])
	}
	return s
}
