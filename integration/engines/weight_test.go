package engines

import (
	"fmt"
	"math"
	"os"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The part of 20 Newsgroups that is weighted.
const (
	weighedLearned = 600
	weighedAsked   = 5
)

// corpus contains documents and the number of documents that contain each word.
type corpus struct {
	documents []string
	frequency map[string]int
}

// readCorpus reads the first training documents of the tutorial.
func readCorpus(t testing.TB) *corpus {
	t.Helper()
	files := harness.NewsFiles(t)
	c := &corpus{frequency: map[string]int{}}
	for _, text := range harness.Documents(t, files, "train.dat", harness.NewsTrained) {
		if len(c.documents) == weighedLearned {
			break
		}
		c.documents = append(c.documents, string(text))
	}
	return c
}

// wordCounts counts the words of a document as a converter does: between blanks,
// which are spaces, tabs and line breaks.
func wordCounts(document string) map[string]int {
	n := map[string]int{}
	for _, w := range strings.FieldsFunc(document, func(r rune) bool { return strings.ContainsRune(" \t\n\v\f\r", r) }) {
		n[w]++
	}
	return n
}

// learn counts the words of a document.
func (c *corpus) learn(document string) {
	for w := range wordCounts(document) {
		c.frequency[w]++
	}
}

// weights returns the tf-idf weights of a document's words after n documents.
func (c *corpus) weights(document string, n int) map[string]float64 {
	m := map[string]float64{}
	for w, tf := range wordCounts(document) {
		if idf := math.Log(float64(n+1) / float64(c.frequency[w]+1)); idf != 0 {
			m[w] = float64(tf) * idf
		}
	}
	return m
}

// sameWeights checks that a result has the given weights of words, in the order
// of the words.
func sameWeights(t testing.TB, what string, want map[string]float64, answer goldentest.Value) {
	t.Helper()
	features := answer.(goldentest.List)
	if len(features) != len(want) {
		t.Errorf("%s has %d weights, want %d", what, len(features), len(want))
		return
	}
	last := ""
	for _, f := range features {
		key, weight := f.(goldentest.List)[0].(string), f.(goldentest.List)[1].(float64)
		word, ok := strings.CutSuffix(strings.TrimPrefix(key, "text$"), "@space#tf/idf")
		if w := want[word]; !ok || math.Abs(weight-w) > 1e-9*math.Abs(w) {
			t.Errorf("%s: %s weighs %v, want %v", what, key, weight, w)
			return
		}
		if key <= last {
			t.Errorf("%s: %s comes after %s", what, key, last)
		}
		last = key
	}
}

func weightConfig(t testing.TB) string {
	t.Helper()
	text, err := os.ReadFile(harness.Path("docs/examples/weight/tfidf.json"))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Replace(string(text), `"edition": 3,`, "", 1) // so that updates start no MIX, as in the original
}

// Each article is weighted according to the articles so far, including itself.
func TestNewsWeights(t *testing.T) {
	need.CI(t)
	t.Parallel()
	c := readCorpus(t)
	s := harness.Serve(t, "jubaweight", weightConfig(t))
	client := s.Client(t, "")
	for i, d := range c.documents {
		c.learn(d)
		answer := client.Do("update", harness.TextDatum(d))
		if i%50 == 0 {
			sameWeights(t, fmt.Sprint("article ", i), c.weights(d, i+1), answer)
		}
	}
	check := func() {
		t.Helper()
		for i := range weighedAsked {
			d := c.documents[7*i] + " neverseenbefore"
			sameWeights(t, fmt.Sprint("question ", i), c.weights(d, len(c.documents)), client.Do("calc_weight", harness.TextDatum(d)))
		}
	}
	check()
	status := client.Status()
	if n := status.Get("diff_num_document_frequencies"); n != fmt.Sprint(len(c.frequency)) {
		t.Errorf("%v words are known, want %d", n, len(c.frequency))
	}
	if n := status.Get("update_count"); n != "0" {
		t.Errorf("%v updates, but weighing is none", n)
	}
	client.Do("save", "news")
	client.Do("clear")
	if left := client.Do("calc_weight", harness.TextDatum(c.documents[0])).(goldentest.List); len(left) > 0 {
		t.Errorf("%d words weigh something after clear", len(left))
	}
	client.Do("load", "news")
	check()
	s.Stop(t)
}

// Three servers receive a third of the articles each. After a MIX, all use the
// counts of all articles.
func TestNewsWeightsCluster(t *testing.T) {
	need.CI(t)
	t.Parallel()
	c := readCorpus(t)
	g := harness.StartEngines(t, harness.StartEmbedded(t), "weight", weightConfig(t), 3, false)
	proxy := g.Proxy.Client(t, g.Name)
	for _, d := range c.documents {
		c.learn(d)
		proxy.Do("update", harness.TextDatum(d))
	}
	counts := func(key string) (n []string) {
		t.Helper()
		for _, s := range g.Servers {
			n = append(n, fmt.Sprint(s.Client(t, g.Name).Status().Get(key)))
		}
		return n
	}
	before := counts("diff_document_count")
	t.Logf("before MIX they have %v articles", before)
	for _, n := range before {
		if n == fmt.Sprint(len(c.documents)) {
			t.Error("one server got all articles")
		}
	}
	g.Servers[0].Mix(t)
	for i, n := range counts("master_document_count") {
		if n != fmt.Sprint(len(c.documents)) {
			t.Errorf("server %d has %s articles, want %d", i, n, len(c.documents))
		}
	}
	for i := range weighedAsked {
		d := c.documents[11*i]
		want := c.weights(d, len(c.documents))
		for j, s := range append([]*harness.Server{g.Proxy}, g.Servers...) {
			sameWeights(t, fmt.Sprintf("question %d at %d", i, j), want, s.Client(t, g.Name).Do("calc_weight", harness.TextDatum(d)))
		}
	}
	// Later articles are added to these counts on the server that receives
	// them.
	d := c.documents[0] + " neverseenbefore"
	c.learn(d)
	sameWeights(t, "one more article", c.weights(d, len(c.documents)+1), g.Servers[1].Client(t, g.Name).Do("update", harness.TextDatum(d)))
	proxy.Do("clear")
	for i, n := range counts("master_document_count") {
		if n != "0" {
			t.Errorf("server %d has %s articles after clear", i, n)
		}
	}
}
