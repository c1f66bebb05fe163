package quality

import (
	"flag"
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
)

var updateStreams = flag.Bool("update_streams", false, "write the tables of streams to docs/quality.md")

// streamTable is a table of the section "Streams".
type streamTable struct {
	labels string // when they arrive
	way    feedback
	names  []string
	errors [][]float64 // by stream: of the baselines, the peers and the recommended method
}

func (t *streamTable) add(s *stream, errors []float64) {
	metric := "log loss"
	if s.regression {
		metric = "RMSE"
	}
	t.names = append(t.names, s.name+", "+metric)
	t.errors = append(t.errors, errors)
}

// markdown returns the table. Its last row has the geometric means of each error divided by the
// lowest one of the baselines and peers.
func (t *streamTable) markdown() string {
	learners := slices.Concat(baselineNames, peerNames, []string{"`adaptive`"})
	text := "| " + t.labels + " labels | " + strings.Join(learners, " | ") + " |\n" + strings.Repeat("|---", 1+len(learners)) + "|\n"
	means := slices.Repeat([]float64{1}, len(learners))
	for i, errors := range t.errors {
		best := slices.Min(slices.DeleteFunc(slices.Clone(errors[:len(errors)-1]), math.IsNaN))
		for j, e := range errors {
			means[j] *= math.Pow(e/best, 1/float64(len(t.errors)))
		}
		text += markdownRow(t.names[i], max(0, 2-int(math.Floor(math.Log10(best)))), errors)
	}
	return text + markdownRow("relative to the best peer", 2, means)
}

// markdownRow returns a line of a table. NaN is an empty cell.
func markdownRow(name string, decimals int, figures []float64) string {
	text := "| " + name + " |"
	for _, x := range figures {
		if !math.IsNaN(x) {
			text += fmt.Sprintf(" %.*f", decimals, x)
		}
		text += " |"
	}
	return text + "\n"
}

// expectStreams checks that the page has the tables, or writes them with -update_streams.
func (p tables) expectStreams(all []*streamTable) {
	p.t.Helper()
	page := strings.Join(p.lines, "\n")
	for _, table := range all {
		want := table.markdown()
		p.t.Log("\n" + want)
		if *updateStreams {
			page = regexp.MustCompile(`\| `+table.labels+` labels \| `+baselineNames[0]+`(.+\n)+`).ReplaceAllLiteralString(page, want)
		}
		if !strings.Contains(page, want) {
			p.t.Errorf("docs/quality.md does not have the figures for %s labels; -update_streams writes them", table.labels)
		}
	}
	if *updateStreams {
		must(p.t, os.WriteFile("../../docs/quality.md", []byte(page), 0o644))
	}
}
