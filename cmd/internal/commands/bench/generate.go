package bench

import (
	"fmt"
	"math/rand/v2"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// shape is what generated data look like.
type shape struct {
	Words   int `json:"words"`   // words per text
	Numbers int `json:"numbers"` // numeric features per datum
	Labels  int `json:"labels"`  // distinct labels, arms, keywords or keys
	Batch   int `json:"batch"`   // datums per call
}

const (
	commonWords = 50000 // the size of the vocabulary that all labels share
	topicWords  = 500   // the size of each label's own vocabulary
	rows        = 10000 // distinct row ids, which limits the size of the model
	graphNodes  = 100
	similar     = 10 // how many similar rows a call asks for
)

// generator makes data. The same seed gives the same data.
type generator struct {
	shape
	random        *rand.Rand
	common, topic *rand.Zipf
	documents     int
	nodes         []string // the ids of the graph's nodes
}

func newGenerator(s shape, seed uint64) *generator {
	random := rand.New(rand.NewPCG(seed, 0))
	return &generator{
		shape: s, random: random,
		common: rand.NewZipf(random, 1.1, 4, commonWords),
		topic:  rand.NewZipf(random, 1.1, 4, topicWords),
	}
}

// text returns random words with a skewed frequency, as in natural language. Some of the words depend on the label.
func (g *generator) text(label int) string {
	var text []byte
	for i := range g.Words {
		if i > 0 {
			text = append(text, ' ')
		}
		if g.random.IntN(5) == 0 {
			text = fmt.Appendf(text, "topic%dword%d", label, g.topic.Uint64())
		} else {
			text = fmt.Appendf(text, "word%d", g.common.Uint64())
		}
	}
	return string(text)
}

// datum returns a text and numbers that depend somewhat on the label.
func (g *generator) datum(label int) rpc.Encoded {
	var d datum.Datum
	if g.Words > 0 {
		d.AddString("text", g.text(label))
	}
	for i := range g.Numbers {
		center := float64((label+i)%g.Labels) / float64(g.Labels)
		d.AddNum(fmt.Sprint("number", i), center+g.random.NormFloat64())
	}
	return d.Append(nil)
}

func (g *generator) any() rpc.Encoded { return g.datum(g.label()) }
func (g *generator) label() int       { return g.random.IntN(g.Labels) }
func (g *generator) name() string     { return labelName(g.label()) }
func (g *generator) row() string      { return fmt.Sprint("row", g.random.IntN(rows)) }
func (g *generator) node() string     { return g.nodes[g.random.IntN(len(g.nodes))] }

func labelName(label int) string { return fmt.Sprint("label", label) }

// position returns a document's position in its stream. All positions are in one interval, so that no document is
// too old when the workload starts over.
func (g *generator) position() float64 {
	g.documents++
	return float64(g.documents) * 1e-6
}

// list returns the only argument of a method that takes a list.
func (g *generator) list(element func() any) []any {
	all := make([]any, g.Batch)
	for i := range all {
		all[i] = element()
	}
	return []any{all}
}

// each calls f for every label's name.
func (g *generator) each(f func(name string) error) error {
	for i := range g.Labels {
		if err := f(labelName(i)); err != nil {
			return err
		}
	}
	return nil
}
