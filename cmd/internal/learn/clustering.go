package learn

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/rpc/client"
)

const maxClusters = 100

// clusteringConfig returns the starter configuration with the number of clusters. The last rows of a
// file are no more important than the first, so the model does not forget.
func (r *run) clusteringConfig() ([]byte, error) {
	if rows := len(r.train.ahead); rows <= r.clusters && r.train.whole {
		return nil, fmt.Errorf("%d clusters need more than %d rows; --clusters sets their number", r.clusters, rows)
	}
	starter, _ := docs.Starter("clustering")
	return bytes.Replace(starter, []byte(`"k": 3`), fmt.Appendf(nil, `"k": %d, "forget": false`, r.clusters), 1), nil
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

// nearestClusters returns the answers of a clustering: the numbers of the nearest clusters. It is
// NaN for a row without a value that the model knows.
func (m *model) nearestClusters(ctx context.Context, batch []example) ([]answer, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	all := make([]answer, len(batch))
	for i, x := range batch {
		switch nearest, err := m.Clustering(m.name).GetNearestCluster(ctx, x.data); {
		case err == nil:
			all[i].value = float64(nearest.Cluster)
		case strings.Contains(err.Error(), "no key of the datum is known"):
			all[i].value = math.NaN()
		default:
			return nil, err
		}
	}
	return all, nil
}

// cluster is a group of similar rows.
type cluster struct {
	Share float64            `json:"share"`           // of the rows
	Means map[string]float64 `json:"means"`           // of their numbers
	Words map[string]string  `json:"words,omitempty"` // typical of their categories and texts
}

// showClusters shows the clusters of the saved model. The original's methods find them again
// when they load it, so these are the ones that predict and servers have.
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
	centers, _ := m.Clustering("").GetKCenter(ctx) // dbscan has none
	for i, center := range centers {
		for key, value := range center {
			if words, ok := value.(string); ok {
				p.Clusters[i].Words[key] = words
			}
		}
	}
	lines := [][]string{{"cluster"}, {"rows"}}
	for i, c := range p.Clusters {
		lines[0], lines[1] = append(lines[0], strconv.Itoa(i)), append(lines[1], fmt.Sprintf("%.1f %%", 100*c.Share))
	}
	for _, column := range p.Columns {
		if column.Use == asNumber && len(lines) < maxShown {
			line := []string{cut(column.Name, 40)}
			for _, c := range p.Clusters {
				text := "-" // no row of the cluster has the number
				if mean, ok := c.Means[column.Name]; ok {
					text = write("regression", mean)
				}
				line = append(line, text)
			}
			lines = append(lines, line)
		}
	}
	fmt.Fprint(r.out, "\nThe clusters, with the means of their numbers:\n\n")
	writeTable(r.out, lines)
	for _, column := range p.Columns[:min(len(p.Columns), maxShown)] {
		showWords(r.out, column.Name, p.Clusters)
	}
	return nil
}

// showWords shows the typical words of each cluster in a column, if there are any.
func showWords(w io.Writer, column string, clusters []cluster) {
	if !slices.ContainsFunc(clusters, func(c cluster) bool { return c.Words[column] != "" }) {
		return
	}
	fmt.Fprintf(w, "\nTypical of %s:\n\n", cut(column, 40))
	for i, c := range clusters {
		fmt.Fprintf(w, "  %d  %s\n", i, cut(c.Words[column], 100))
	}
}

// summarize returns the sizes and means of clusters with these members.
func summarize(members [][]client.WeightedPoint) []cluster {
	all, total := make([]cluster, len(members)), 0.0
	for i, points := range members {
		c, weights := cluster{Means: map[string]float64{}, Words: map[string]string{}}, map[string]float64{}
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
