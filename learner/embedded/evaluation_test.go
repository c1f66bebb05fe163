package embedded

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const plain = `"converter":{"string_rules":[{"key":"*","type":"space","sample_weight":"tf","global_weight":"bin"}],
	"num_rules":[{"key":"*","type":"num"}]}}`

// irises returns measurements of flowers in random order, several times.
func irises(t *testing.T) (list []client.Example) {
	t.Helper()
	f, err := os.Open("../../docs/iris.csv")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	rows, err := csv.NewReader(f).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for range 5 {
		for _, row := range rows[1:] {
			d := client.Datum{}
			for i, text := range row[:4] {
				d[fmt.Sprint("n", 9-i)], err = strconv.ParseFloat(text, 64)
				if err != nil {
					t.Fatal(err)
				}
			}
			list = append(list, client.Example{Label: row[4], Data: d})
		}
	}
	r := rand.New(rand.NewPCG(1, 2))
	r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

// texts returns n texts whose words depend on their label. After half of them,
// the labels change places.
func texts(n int) (list []client.Example) {
	r := rand.New(rand.NewPCG(3, 4))
	for i := range n {
		label := r.IntN(6)
		var words []string
		for range 12 {
			words = append(words, fmt.Sprint("w", (r.IntN(40)+7*label)%60))
		}
		if i > n/2 {
			label = (label + 1) % 6
		}
		list = append(list, client.Example{Label: fmt.Sprint("l", label), Data: client.Datum{"text": strings.Join(words, " ")}})
	}
	return list
}

// outcome is what an offline loop finds out about an example.
type outcome struct {
	label, answer string
	none          bool
	loss          float64
}

// evaluate computes the figures from outcomes.
func evaluate(list []outcome) (w client.ClassifierWindow) {
	labels, confusion := map[string]*client.LabelQuality{}, map[[2]string]uint64{}
	of := func(label string) *client.LabelQuality {
		if labels[label] == nil {
			labels[label] = &client.LabelQuality{Label: label}
		}
		return labels[label]
	}
	loss := 0.0
	for _, o := range list {
		w.Examples++
		loss += o.loss
		of(o.label).Examples++
		if o.none {
			continue
		}
		of(o.answer).Answers++
		if o.answer == o.label {
			w.Right++
			of(o.label).Right++
		} else {
			confusion[[2]string{o.label, o.answer}]++
		}
	}
	w.Accuracy = float64(w.Right) / float64(w.Examples)
	w.LogLoss = math.Round(loss/float64(w.Examples)*1e12) / 1e12
	for _, l := range labels {
		if l.Answers > 0 {
			l.Precision = float64(l.Right) / float64(l.Answers)
		}
		if l.Examples > 0 {
			l.Recall = float64(l.Right) / float64(l.Examples)
		}
		w.Labels = append(w.Labels, *l)
	}
	for names, n := range confusion {
		w.Confusion = append(w.Confusion, client.Confusion{Label: names[0], Answer: names[1], Count: n})
	}
	slices.SortFunc(w.Labels, func(a, b client.LabelQuality) int { return cmp.Compare(a.Label, b.Label) })
	slices.SortFunc(w.Confusion, func(a, b client.Confusion) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Label, b.Label), cmp.Compare(a.Answer, b.Answer))
	})
	return w
}

// judge compares the scores of classify with the right label.
func judge(scores []client.LabelScore, label string) (o outcome) {
	o.label, o.none = label, len(scores) == 0
	best, sum, own, known := math.Inf(-1), 0.0, 0.0, false
	for _, s := range scores {
		if s.Score > best {
			best, o.answer = s.Score, s.Label
		}
		if s.Label == label {
			own, known = s.Score, true
		}
		sum += math.Exp(s.Score)
	}
	if !known {
		sum += math.Exp(0)
	}
	o.loss = -math.Log(math.Exp(own) / sum)
	return o
}

// Without evaluation there are no figures, but labels that arrive later are still
// learned.
func TestEvaluationOff(t *testing.T) {
	c, err := Open(Config{Type: "classifier", Text: `{"method":"PA","evaluate":false,` + plain})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	m := c.Classifier("")
	for _, right := range []bool{false, true} {
		p, err := m.Predict(t.Context(), client.Datum{"text": "pills"})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := m.Label(t.Context(), p.ID, "spam"); err != nil || got != right {
			t.Errorf("label: %v, %v, want %v", got, err, right)
		}
	}
	if got, err := m.GetEvaluation(t.Context()); err == nil || !strings.Contains(err.Error(), service.NotEvaluated) {
		t.Errorf("%+v, %v", got, err)
	}
	if err := m.Clear(t.Context()); err != nil {
		t.Error(err)
	}
}

// The evaluation of a classifier is that of a client that classifies each
// example before it trains it.
func TestClassifierEvaluation(t *testing.T) {
	for _, method := range []string{"perceptron", "PA", "PA1", "AROW", "NHERD"} {
		for name, examples := range map[string][]client.Example{"iris": irises(t), "texts": texts(6000)} {
			t.Run(method+"/"+name, func(t *testing.T) {
				t.Parallel()
				c, err := Open(Config{Type: "classifier", Text: `{"method":"` + method + `","parameter":{` +
					map[bool]string{true: `"regularization_weight":0.5`}[method != "perceptron" && method != "PA"] + `},` + plain})
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				m := c.Classifier("")
				var offline []outcome
				for _, x := range examples {
					scores, err := m.Classify(t.Context(), x.Data)
					if err != nil {
						t.Fatal(err)
					}
					offline = append(offline, judge(scores[0], x.Label))
					if _, err := m.Train(t.Context(), x); err != nil {
						t.Fatal(err)
					}
				}
				got, err := m.GetEvaluation(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				total := client.ClassifierWindow{
					Examples: got.Examples, Right: got.Right, Accuracy: got.Accuracy, LogLoss: got.LogLoss,
					Labels: got.Labels, Confusion: got.Confusion,
				}
				for _, c := range []struct {
					last int
					got  client.ClassifierWindow
				}{{len(offline), total}, {500, got.Last500}, {5000, got.Last5000}} {
					want := evaluate(offline[max(0, len(offline)-c.last):])
					if diff := gocmp.Diff(want, c.got, cmpopts.EquateEmpty()); diff != "" {
						t.Errorf("the last %d (-offline +server):\n%s", c.last, diff)
					}
				}
				start := 0
				for _, p := range got.Curve {
					want := evaluate(offline[start : start+int(p.Examples)])
					if p.Right != want.Right || p.LogLoss != want.LogLoss {
						t.Errorf("the curve says %+v after %d, want %+v", p, start, want)
					}
					start += int(p.Examples)
				}
				if start != len(offline) || len(got.Curve) > 240 {
					t.Errorf("the %d points of the curve cover %d of %d examples", len(got.Curve), start, len(offline))
				}
				if drifts := name == "texts"; (got.Drifts > 0) != drifts {
					t.Errorf("%d drifts, want some: %v", got.Drifts, drifts)
				}
			})
		}
	}
}
