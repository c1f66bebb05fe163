package clustering

import (
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engines/clustering/dbscan"
	"github.com/jubatus/jubatus-go/learner/engines/clustering/sparse"
	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// method clusters points.
type method interface {
	// run replaces the clusters with those of a list of points, which the
	// method may keep.
	run(points []*point, k *sparse.Keys) error
	// members returns the points of every cluster.
	members(m *model) ([][]*point, error)
	// centers returns the centers of the clusters. A method without centers
	// returns an error with the name of the request.
	centers(request string) (centers, error)
	// generator returns the source of random numbers, or nil if there is none.
	generator() *mt19937.Source
}

// errNotPerformed is the error for requests before there are clusters.
var errNotPerformed error = outcome.NotClustered

// centers are the cluster centers of k-means or of a mixture of normal distributions.
type centers interface {
	// Run replaces the centers. If it fails, they remain unchanged.
	Run(s *sparse.Sample) error
	Len() int
	Center(i int) sparse.Vector
	// Nearest returns the index of the center nearest to a vector.
	Nearest(v sparse.Source) int
	// Assigner returns a function that does the same for interned vectors, one
	// after another.
	Assigner() func(v sparse.Vector) int
	// Random returns the generator that runs continue.
	Random() *mt19937.Source
}

// centered is a method that finds centers. Each point, including those added
// since the last run, belongs to the cluster of the nearest center.
type centered struct {
	found  centers
	metric sparse.Metric
}

func (c centered) run(points []*point, k *sparse.Keys) error {
	return c.found.Run(sample(points, k, c.metric))
}

func (c centered) centers(string) (centers, error) {
	if c.found.Len() == 0 {
		return nil, errNotPerformed
	}
	return c.found, nil
}

func (c centered) generator() *mt19937.Source { return c.found.Random() }

func (c centered) members(m *model) ([][]*point, error) {
	if c.found.Len() == 0 {
		return nil, errNotPerformed
	}
	clusters, nearest := make([][]*point, c.found.Len()), c.found.Assigner()
	for _, p := range m.points() {
		i := p.cluster(m.runs, nearest)
		clusters[i] = append(clusters[i], p)
	}
	return clusters, nil
}

// density is DBSCAN. Its clusters are those of the last run; points added since
// are in none.
type density struct {
	eps      float64
	minCore  int
	metric   sparse.Metric
	clusters [][]*point
}

func (d *density) run(points []*point, k *sparse.Keys) error {
	d.clusters = nil
	for _, indices := range dbscan.Scan(sample(points, k, d.metric), d.eps, d.minCore) {
		cluster := make([]*point, len(indices))
		for i, index := range indices {
			cluster[i] = points[index]
		}
		d.clusters = append(d.clusters, cluster)
	}
	return nil
}

func (d *density) generator() *mt19937.Source { return nil }

func (d *density) members(*model) ([][]*point, error) {
	if len(d.clusters) == 0 {
		return nil, errNotPerformed
	}
	return d.clusters, nil
}

func (d *density) centers(request string) (centers, error) {
	return nil, fmt.Errorf("unsupported method (%s)", request)
}

// sample returns a sample of the points' vectors.
func sample(points []*point, k *sparse.Keys, metric sparse.Metric) *sparse.Sample {
	s := sparse.NewSample(k, metric, len(points))
	for _, p := range points {
		s.Add(p.vector, p.weight)
	}
	return s
}
