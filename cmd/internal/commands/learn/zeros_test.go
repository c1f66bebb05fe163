package learn

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/training/score"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// sparseTable returns the same rows in LIBSVM text, in that with all zeros written, and as CSV. The
// first feature is always 1.
func sparseTable(seed uint64, rows, columns int, density func(column int) float64) (omitted, written, table string) {
	r := rand.New(rand.NewPCG(seed, 1))
	var a, b, c strings.Builder
	c.WriteString("label")
	keys, densities := make([]string, columns), make([]float64, columns)
	for j := range columns {
		fmt.Fprintf(&c, ",%d", j+1)
		keys[j], densities[j] = fmt.Sprintf(" %d:", j+1), density(j)
	}
	for range rows {
		values, sum := make([]float64, columns), 0.0
		for j := 1; j < columns; j++ {
			if r.Float64() < densities[j] {
				values[j] = float64(1+r.IntN(100)) / 100
				sum += values[j] * float64(j%2*2-1)
			}
		}
		values[0] = 1
		label := map[bool]string{true: "1", false: "0"}[sum > 0]
		a.WriteString("\n" + label)
		b.WriteString("\n" + label)
		c.WriteString("\n" + label)
		for j, x := range values {
			text := "0" // formatting millions of zeros would take seconds
			if x != 0 {
				text = fmt.Sprint(x)
				a.WriteString(keys[j] + text)
			}
			b.WriteString(keys[j])
			b.WriteString(text)
			c.WriteByte(',')
			c.WriteString(text)
		}
	}
	return a.String(), b.String(), c.String()
}

// lastColumn returns a column of the output of predict, counted from its end.
func lastColumn(records [][]string, n int) (all []string) {
	for _, r := range records[1:] {
		all = append(all, r[len(r)-n])
	}
	return all
}

// Whether zeros are written, and in which format, changes no answer of predict or of learn --test.
func TestZerosInEveryFormat(t *testing.T) {
	for name, density := range map[string]func(int) float64{
		"rare":  func(int) float64 { return 0.1 },
		"mixed": func(j int) float64 { return []float64{0.05, 0.2, 0.3, 0.6}[j/2%4] },
	} {
		train, _, trainTable := sparseTable(1, 1500, 21, density)
		omitted, written, table := sparseTable(2, 200, 21, density)
		folder(t, map[string]string{"a.svm": train, "a.csv": trainTable, "b.svm": omitted, "written.svm": written, "b.csv": table})
		for _, from := range []string{"a.svm", "a.csv"} {
			var want []string
			for _, file := range []string{"b.svm", "written.svm", "b.csv"} {
				accuracy := resultOf(t, "", from, "--label", "label", "--linear", "--header", "yes", "--test", file).Results[0].Test.Accuracy
				records, stderr := predicted(t, "", "a.jubatus", file)
				if accuracy < 0.8 || !strings.Contains(stderr, "Right: "+score.Format("classifier", accuracy)) {
					t.Errorf("%s, %s, %s: the test has %v, and predict\n%s", name, from, file, accuracy, stderr)
				}
				if got := lastColumn(records, 1); want == nil {
					want = got
				} else if !slices.Equal(got, want) {
					t.Errorf("%s, %s, %s: the probabilities are %.60s, want %.60s", name, from, file, fmt.Sprint(got), fmt.Sprint(want))
				}
			}
		}
	}
}

// A model that cannot declare rare columns learns all zeros.
func TestZerosWithoutDeclarations(t *testing.T) {
	rare := func(int) float64 { return 0.1 }
	train, _, _ := sparseTable(1, 1500, 21, rare)
	omitted, written, table := sparseTable(2, 200, 21, rare)
	folder(t, map[string]string{"a.svm": train, "b.svm": omitted, "written.svm": written, "b.csv": table, "other.svm": "1 100:1\n",
		"own.json": `{"edition": 2, "method": "adaptive", "parameter": {"linear": true}, "columns": {}}`})
	accuracy := resultOf(t, "", "a.svm", "--config", "own.json", "--test", "b.svm").Results[0].Test.Accuracy
	right := "Right: " + score.Format("classifier", accuracy)
	for file, want := range map[string]string{"b.svm": right, "written.svm": right, "b.csv": right, "other.svm": "no feature"} {
		if _, stderr := predicted(t, "", "a.jubatus", file, "--header", "yes", "--label", "label"); accuracy < 0.8 || !strings.Contains(stderr, want) {
			t.Errorf("%s: the test has %v, and predict\n%swant %s", file, accuracy, stderr, want)
		}
	}
}

// predict reads a file for a model of edition 1 as learn did, given the same options.
func TestPredictWithFirstEdition(t *testing.T) {
	mixed := func(j int) float64 { return []float64{0.1, 0.95}[j/2%2] }
	train, _, _ := sparseTable(1, 1000, 9, mixed)
	omitted, _, _ := sparseTable(2, 200, 9, mixed)
	shops := repeat("shop,y", 200, func(i int) string { return fmt.Sprintf("%d,%c", i%10, 'a'+i%2) })
	folder(t, map[string]string{"a.svm": train, "b.svm": omitted, "a.csv": shops, "b.csv": shops,
		"first.json": `{"edition": 1, "method": "AROW", "parameter": {"regularization_weight": 1.0}, "converter": "auto"}`})
	for ext, options := range map[string][]string{"svm": {"--ignore", "1"}, "csv": {"--label", "y", "--text", "shop"}} {
		p := resultOf(t, "", append([]string{"a." + ext, "--config", "first.json", "--test", "b." + ext}, options...)...)
		_, stderr := predicted(t, "", append([]string{"a.jubatus", "b." + ext}, options...)...)
		warned := strings.Contains(fmt.Sprint(p.Warnings), "predict needs "+strings.Join(options[len(options)-2:], " "))
		if accuracy := p.Results[0].Test.Accuracy; accuracy < 0.8 || !strings.Contains(stderr, "Right: "+score.Format("classifier", accuracy)) || !warned {
			t.Errorf("%s: %+v\n%s", ext, p, stderr)
		}
	}
}

func TestSparseFeaturesHaveNoOrder(t *testing.T) {
	train, _, table := sparseTable(1, 100, 6, func(int) float64 { return 0.5 })
	_, rows, _ := strings.Cut(table, "\n")
	folder(t, map[string]string{"a.svm": train, "b.csv": rows})
	resultOf(t, "", "a.svm")
	for _, args := range []string{"predict a.jubatus b.csv", "learn a.svm --test b.csv"} {
		if code, _, stderr := executeAny("", strings.Fields(args)...); code != 1 || !strings.Contains(stderr, "the columns need names") {
			t.Errorf("%s: code %d, %s", args, code, stderr)
		}
	}
}

// The zeros of a column that only some rows had count if they are written.
func TestWrittenZerosOfColumnWithGaps(t *testing.T) {
	values := []string{"", "0", "", "5", ""}
	table := repeat("a,b,label", 500, func(i int) string {
		return fmt.Sprintf("%s,%d,%d", values[i%5], 1+i*i%7, map[bool]int{true: 1}[i%5 == 1])
	})
	folder(t, map[string]string{"a.csv": table, "b.vw": "1 | a:0 b:2\n0 | a:5 b:2\n"})
	p := resultOf(t, "", "a.csv", "--label", "label", "--test", "b.vw")
	if _, stderr := predicted(t, "", "a.jubatus", "b.vw"); p.Results[0].Test.Accuracy != 1 || !strings.Contains(stderr, "Right: 100") {
		t.Errorf("%+v\n%s", p, stderr)
	}
}

// A dense file gets the same answers if the model has more rare features than it declares.
func TestZerosOfManyFeatures(t *testing.T) {
	need.Extra(t)
	density := func(j int) float64 { return map[bool]float64{true: 0.1, false: 0.003}[j > 6980] }
	train, _, _ := sparseTable(1, 1200, 7000, density)
	omitted, _, table := sparseTable(2, 40, 7000, density)
	folder(t, map[string]string{"a.svm": train, "b.svm": omitted, "b.csv": table})
	var accuracies []float64
	var answers [][]string
	for _, file := range []string{"b.svm", "b.csv"} {
		accuracies = append(accuracies, resultOf(t, "", "a.svm", "--linear", "--header", "yes", "--test", file).Results[0].Test.Accuracy)
		records, stderr := predicted(t, "", "a.jubatus", file, "--header", "yes")
		answers = append(answers, lastColumn(records, 1))
		if strings.Contains(stderr, "never as 0") {
			t.Errorf("%s: %s", file, stderr)
		}
	}
	if accuracies[0] != accuracies[1] || !slices.Equal(answers[0], answers[1]) {
		t.Errorf("the tests have %v, and the probabilities are\n%v\n%v", accuracies, answers[0], answers[1])
	}
}

// In Vowpal Wabbit text, a feature without a value is one with the value 1, whichever of them the model has learned.
func TestFeatureWithoutValue(t *testing.T) {
	text := func(rows int, value func(row int) string) string {
		return repeat("", rows, func(i int) string {
			return fmt.Sprintf("%d |n f%d%s g%d%[3]s x:%[5]d | h%[4]d%[3]s h%[4]d%[3]s", i%2, i%6, value(i), i%7, i%5)
		})
	}
	bare, valued := func(int) string { return "" }, func(int) string { return ":1" }
	late := func(i int) string { return map[bool]string{true: ":1"}[i > 150] }
	folder(t, map[string]string{"bare.vw": text(200, bare), "valued.vw": text(200, valued), "late.vw": text(200, late),
		"b.vw": text(20, bare), "c.vw": text(20, valued), "d.vw": strings.ReplaceAll(text(20, bare), "h1 h1", "h1:2 h2:0")})
	answers := map[string][]string{}
	for _, model := range []string{"bare", "valued", "late"} {
		for _, file := range []string{"b.vw", "c.vw", "d.vw"} {
			accuracy := resultOf(t, "", model+".vw", "--test", file).Results[0].Test.Accuracy
			records, _ := predicted(t, "", model+".jubatus", file)
			if answers[model] == nil {
				answers[model] = lastColumn(records, 1)
			}
			if got := lastColumn(records, 1); accuracy != 1 || !slices.Equal(got, answers[model]) {
				t.Errorf("%s, %s: the test has %v, and the probabilities are %v, want %v", model, file, accuracy, got, answers[model])
			}
		}
	}
	if !slices.Equal(answers["late"], answers["valued"]) {
		t.Errorf("a file with both spellings gives %v, want %v", answers["late"], answers["valued"])
	}
}

func TestListsOfLabels(t *testing.T) {
	rows := func(format string) string {
		return repeat("", 40, func(i int) string { return fmt.Sprintf(format, i%3, i%2) })
	}
	folder(t, map[string]string{"a.svm": rows("1,%d 1:%d"), "a.vw": rows("1,%d | x:%d"), "costs.vw": rows("%d:0.5 | x:%d"), "b.svm": rows("%d 1:%d")})
	resultOf(t, "", "b.svm")
	for _, args := range []string{"learn a.svm", "learn a.vw", "learn costs.vw", "learn a.svm --type classifier", "learn b.svm --test a.svm", "predict b.jubatus a.svm"} {
		if code, _, stderr := executeAny("", strings.Fields(args)...); code != 1 || !strings.Contains(stderr, "is a list or has costs") {
			t.Errorf("%s: code %d, %s", args, code, stderr)
		}
	}
	resultOf(t, "", "a.svm", "--text", "label")
	if records, _ := predicted(t, "", "a.jubatus", "a.svm"); !strings.HasPrefix(lastColumn(records, 2)[0], "1,") {
		t.Errorf("with --text, the answers are %v", records)
	}
}
