package report

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/score"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// cluster is a group of similar rows.
type cluster struct {
	Share float64            `json:"share"`           // the cluster's share of all rows
	Means map[string]float64 `json:"means"`           // the mean of each number, and of each time in Unix seconds
	Words map[string]string  `json:"words,omitempty"` // the typical values of each category and text

	weight  float64
	present map[string]float64            // the weight of the rows with each number
	values  map[string]map[string]float64 // the weight of the rows with each string, by key
}

// ShowClusters shows the clusters of a saved model. The original's methods find them again
// when they load it, so these are the ones that predict and servers have.
func (p *Report) ShowClusters(ctx context.Context, path string) error {
	m, err := estimator.OpenFile(path)
	if err != nil {
		return err
	}
	defer m.Close()
	members, err := m.Clustering("").GetCoreMembers(ctx)
	if err != nil {
		return fmt.Errorf("the model was saved, but has no clusters: %w", err)
	}
	places, times := map[string]int{}, map[string]bool{}
	for i, column := range p.Columns {
		places[column.Name], times[column.Name] = i-len(p.Columns), column.Use == examples.AsTime
	}
	p.Clusters = summarize(members, times)
	centers, _ := m.Clustering("").GetKCenter(ctx) // dbscan has no centers
	if silhouette, ok := m.Local.Silhouette(); ok {
		p.Silhouette = &silhouette
	}
	for i, center := range centers {
		for key, value := range center {
			if words, ok := value.(string); ok {
				p.Clusters[i].Words[key] = words
			}
		}
	}
	numbers, words := separations(members, p.Clusters)
	lines := [][]string{{"cluster"}, {"rows"}}
	for i, c := range p.Clusters {
		lines[0], lines[1] = append(lines[0], strconv.Itoa(i)), append(lines[1], fmt.Sprintf("%.1f %%", 100*c.Share))
	}
	for _, key := range best(numbers, places) {
		line := []string{display.Cut(key, 40)}
		for _, c := range p.Clusters {
			line = append(line, c.mean(key, times[key]))
		}
		lines = append(lines, line)
	}
	fmt.Fprint(p.out, "\nThe clusters, with the means of their numbers and times:\n\n")
	display.IndentedTable(p.out, lines)
	for _, key := range best(words, places) {
		showWords(p.out, key, p.Clusters)
	}
	if more := max(len(numbers)-maxShown, 0) + max(len(words)-maxShown, 0); more > 0 {
		fmt.Fprintf(p.out, "\n%s more columns separate them less; --format json has all.\n", display.Count(more))
	}
	if p.Silhouette != nil {
		fmt.Fprintf(p.out, "\nSilhouette: %.2f, from 0 for clusters that overlap to 1 for separate ones. Compare it for several values of --clusters.\n", *p.Silhouette)
	}
	return nil
}

// mean formats the mean of a number or a time, with the share of the rows that have it unless nearly all do.
func (c *cluster) mean(key string, isTime bool) string {
	mean, ok := c.Means[key]
	text := score.Format("regression", mean)
	switch {
	case !ok:
		return "-"
	case isTime:
		text = time.Unix(int64(mean), 0).UTC().Format("2006-01-02 15:04")
	case mean < 0:
		text = "-" + score.Format("regression", -mean)
	}
	if share := c.present[key] / c.weight; share < 0.9 {
		text += fmt.Sprintf(" in %.0f %%", 100*share)
	}
	return text
}

// showWords shows for each cluster the most frequent values of a column, or its typical words if most values are rare.
func showWords(w io.Writer, key string, clusters []cluster) {
	fmt.Fprintf(w, "\nTypical of %s:\n\n", display.Cut(key, 40))
	for i, c := range clusters {
		var frequent []string
		weights, shown, all := c.values[key], 0.0, 0.0
		for _, value := range byWeight(weights) {
			all += weights[value]
			if len(frequent) < 3 && weights[value] > c.weight/20 {
				frequent = append(frequent, fmt.Sprintf("%s (%.0f %%)", display.Cut(value, 24), 100*weights[value]/c.weight))
				shown += weights[value]
			}
		}
		text := cmp.Or(c.Words[key], "-")
		if shown > all/3 {
			text = strings.Join(frequent, ", ")
		}
		fmt.Fprintf(w, "  %d  %s\n", i, display.Cut(text, 100))
	}
}

// byWeight returns the keys with the largest weights first.
func byWeight(weights map[string]float64) []string {
	return slices.SortedFunc(maps.Keys(weights), func(a, b string) int { return cmp.Or(cmp.Compare(weights[b], weights[a]), cmp.Compare(a, b)) })
}

// best returns the keys that separate the clusters best, as many as are shown, in the order of their places.
func best(separation map[string]float64, places map[string]int) []string {
	keys := byWeight(separation)
	keys = keys[:min(len(keys), maxShown)]
	slices.SortFunc(keys, func(a, b string) int { return cmp.Or(cmp.Compare(places[a], places[b]), cmp.Compare(a, b)) })
	return keys
}

// separations returns how well each key separates some clusters. For a number, that is the share of its variance
// that lies between them, and for words, about how many different ones they have.
func separations(members [][]client.WeightedPoint, clusters []cluster) (numbers, words map[string]float64) {
	numbers, words = map[string]float64{}, map[string]float64{}
	weights, sums, within := map[string]float64{}, map[string]float64{}, map[string]float64{}
	for i, c := range clusters {
		for key, mean := range c.Means {
			weights[key], sums[key] = weights[key]+c.present[key], sums[key]+c.present[key]*mean
		}
		for key, text := range c.Words {
			if _, seen := words[key]; !seen || text != clusters[0].Words[key] {
				words[key]++
			}
		}
		for _, p := range members[i] {
			for key, value := range p.Data {
				if x, ok := value.(float64); ok {
					within[key] += p.Weight * (x - c.Means[key]) * (x - c.Means[key])
				}
			}
		}
	}
	for key, weight := range weights {
		between, low, high := 0.0, 1.0, 0.0
		for _, c := range clusters {
			off, share := c.Means[key]-sums[key]/weight, c.present[key]/max(c.weight, 1e-300)
			between, low, high = between+c.present[key]*off*off, min(low, share), max(high, share)
		}
		numbers[key] = max(between/max(between+within[key], 1e-300), high-low) // whether rows have the number at all counts, too
	}
	return numbers, words
}

// summarize returns the sizes, means and values of clusters with these members, whose times it converts to numbers.
func summarize(members [][]client.WeightedPoint, times map[string]bool) []cluster {
	all, total := make([]cluster, len(members)), 0.0
	for i, points := range members {
		c := cluster{Means: map[string]float64{}, Words: map[string]string{}, present: map[string]float64{}, values: map[string]map[string]float64{}}
		for _, p := range points {
			c.weight += p.Weight
			for key, value := range p.Data {
				if t, ok := estimator.Time(value); ok && times[key] {
					p.Data[key] = cell.Seconds(t)
				}
				if x, ok := p.Data[key].(float64); ok && p.Weight > 0 {
					c.Means[key], c.present[key] = c.Means[key]+p.Weight*x, c.present[key]+p.Weight
				} else if text, ok := value.(string); ok {
					if c.values[key] == nil {
						c.values[key] = map[string]float64{}
					}
					c.values[key][text] += p.Weight
				}
			}
		}
		for key := range c.Means {
			c.Means[key] /= c.present[key]
		}
		all[i], total = c, total+c.weight
	}
	for i := range all {
		all[i].Share = all[i].weight / max(total, 1)
	}
	return all
}
