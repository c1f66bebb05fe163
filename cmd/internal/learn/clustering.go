package learn

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/rpc/client"
)

const (
	maxClusters = 100
	// bucket is how many rows a clustering keeps as they are. Of more, it keeps a weighted sample.
	bucket = 10000
	// scaled ends the keys of standardized numbers.
	scaled = "-scaled"
)

// clusteringConfig returns a configuration for k-means in which all numbers have the same deviation,
// so that their units do not matter.
func (r *run) clusteringConfig() ([]byte, error) {
	type object = map[string]any
	filters, rules := object{}, []object{}
	for i, c := range r.schema.columns {
		if s := r.schema.stats[i].numbers; c.Use == asNumber && s.deviation() > 0 {
			name := fmt.Sprint("column", i+1)
			filters[name] = object{"method": "gaussian_normalization", "average": format(s.mean), "standard_deviation": format(s.deviation())}
			rules = append(rules, object{"key": exactly(c.Name), "type": name, "suffix": scaled})
		}
	}
	rows := len(r.train.ahead)
	switch {
	case len(rules) == 0:
		return nil, errors.New("clustering needs a column with different numbers")
	case len(rules) > manyColumns:
		return nil, fmt.Errorf("for more than %s columns, clustering needs a configuration (--config)", count(manyColumns))
	case rows <= r.clusters:
		return nil, fmt.Errorf("%d clusters need more than %d rows; --clusters sets their number", r.clusters, rows)
	}
	method, parameter := "simple", object{"bucket_size": rows}
	if rows > bucket {
		method, parameter = "compressive", object{"bucket_size": bucket, "compressed_bucket_size": bucket / 10, "bicriteria_base_size": 10,
			"bucket_length": 2, "forgetting_factor": json.Number("0.0"), "forgetting_threshold": 0.5, "seed": 0}
	}
	return json.MarshalIndent(object{
		"edition": 2, "method": "kmeans", "parameter": object{"k": r.clusters, "seed": 0},
		"compressor_method": method, "compressor_parameter": parameter,
		"converter": object{
			"num_filter_types": filters, "num_filter_rules": rules,
			"num_rules":    []object{{"key": "*" + scaled, "type": "num"}},
			"string_rules": []object{{"key": "*", "type": "space", "sample_weight": "bin", "global_weight": "bin"}},
		},
	}, "", "  ")
}

// exactly returns the pattern of a converter that matches only one key.
func exactly(key string) string {
	if !strings.ContainsAny(key, "*/") {
		return key
	}
	return "/" + regexp.QuoteMeta(key) + "$/"
}

// push trains a clustering with rows.
func (m *model) push(ctx context.Context, batch []example) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	points := make([]client.Point, len(batch))
	for i, x := range batch {
		points[i] = client.Point{ID: strconv.Itoa(x.row.Line), Data: x.data}
	}
	return m.Clustering(m.name).Push(ctx, points...)
}

var errCenters = errors.New("the centers of the clusters have changed in the meantime, or two of them have the same numbers")

// nearestClusters returns the answers of a clustering: the numbers of the nearest centers, from 1.
func (m *model) nearestClusters(ctx context.Context, batch []example) ([]answer, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	centers, err := m.Clustering(m.name).GetKCenter(ctx)
	if err != nil {
		return nil, err
	}
	all := make([]answer, len(batch))
	for i, x := range batch {
		nearest, err := m.Clustering(m.name).GetNearestCenter(ctx, x.data)
		if err != nil {
			return nil, err
		}
		same := func(center client.Datum) bool { return reflect.DeepEqual(center, nearest) }
		n := slices.IndexFunc(centers, same)
		if n < 0 || slices.ContainsFunc(centers[n+1:], same) {
			return nil, errCenters
		}
		all[i].value = float64(n + 1)
	}
	return all, nil
}

// cluster is a group of similar rows.
type cluster struct {
	Share float64            `json:"share"` // of the rows
	Means map[string]float64 `json:"means"` // of their numbers
}

// showClusters shows the clusters of the saved model. Loading finds them again, so these are the ones
// that predict and servers have.
func (r *run) showClusters(ctx context.Context, p *report) error {
	m, err := openFile(r.files.prefix + modelFile)
	if err != nil {
		return err
	}
	defer m.Close()
	members, err := m.Clustering("").GetCoreMembers(ctx)
	if err != nil {
		return fmt.Errorf("the model was saved, but has no clusters: %w", err)
	}
	p.Clusters = summarize(members)
	lines := [][]string{{"cluster"}, {"rows"}}
	for i, c := range p.Clusters {
		lines[0], lines[1] = append(lines[0], strconv.Itoa(i+1)), append(lines[1], fmt.Sprintf("%.1f %%", 100*c.Share))
	}
	for _, column := range p.Columns {
		if column.Use == asNumber && len(lines) < maxShown {
			line := []string{cut(column.Name, 40)}
			for _, c := range p.Clusters {
				line = append(line, write("regression", c.Means[column.Name]))
			}
			lines = append(lines, line)
		}
	}
	fmt.Fprint(r.out, "\nThe clusters, with the means of their numbers:\n\n")
	writeTable(r.out, lines)
	return nil
}

// summarize returns the sizes and means of clusters with these members.
func summarize(members [][]client.WeightedPoint) []cluster {
	all, total := make([]cluster, len(members)), 0.0
	for i, points := range members {
		c, weights := cluster{Means: map[string]float64{}}, map[string]float64{}
		for _, p := range points {
			c.Share += p.Weight
			for key, value := range p.Data {
				if x, ok := value.(float64); ok {
					c.Means[key] += p.Weight * x
					weights[key] += p.Weight
				}
			}
		}
		maps.DeleteFunc(c.Means, func(key string, _ float64) bool { return weights[key] == 0 })
		for key := range c.Means {
			c.Means[key] /= weights[key]
		}
		all[i], total = c, total+c.Share
	}
	for i := range all {
		all[i].Share /= max(total, 1)
	}
	return all
}
