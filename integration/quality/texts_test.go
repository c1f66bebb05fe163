package quality

import (
	"bytes"
	"compress/gzip"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/client"
)

// labeledText is a text and its label.
type labeledText [2]string

// textConfigs are the recommended classifier without and with n-grams.
var textConfigs = []string{
	`{"edition": 3, "method": "adaptive"}`,
	`{"edition": 3, "method": "adaptive", "columns": {"text": {"kind": "text", "ngrams": true, "guessed": true}}}`,
}

// The table of texts has what the recommended classifier reaches, and scikit-learn if JUBATUS_SKLEARN_PYTHON is set.
func TestQualityOfTexts(t *testing.T) {
	page, python := qualityPage(t), os.Getenv("JUBATUS_SKLEARN_PYTHON")
	if python == "" {
		t.Log("the peers are not measured: set JUBATUS_SKLEARN_PYTHON to an interpreter that has scikit-learn")
	}

	bank, bankTest := readTexts(t, "uses/banking77-train"), readTexts(t, "uses/banking77-test")
	for _, set := range []struct {
		name            string
		learned, tested []labeledText
	}{
		{"Banking77", bank, bankTest},
		{"Banking77, a typo in each query", bank, withTypos(bankTest)},
		{"Banking77, ten examples of each label", firstOfEachLabel(bank, 10), bankTest},
		{"CLINC150", readTexts(t, "texts/clinc150-train"), readTexts(t, "texts/clinc150-test")},
		{"3i4K, Korean", readTexts(t, "texts/3i4k-train"), readTexts(t, "texts/3i4k-test")},
	} {
		var figures []float64
		if python != "" {
			figures = textPeers(t, python, set.learned, set.tested)
		}

		rows := textRows(slices.Concat(set.learned, set.tested))
		for _, text := range textConfigs {
			figures = append(figures, rightAnswers(t, configured(t, "classifier", text), rows, len(set.learned)))
		}
		page.expect(set.name, figures...)
	}
}

func textRows(texts []labeledText) (rows []observation) {
	for _, x := range texts {
		rows = append(rows, observation{x[1], client.Datum{"text": x[0]}})
	}
	return rows
}

// readTexts returns the rows of a data set in a random order.
func readTexts(t *testing.T, name string) (all []labeledText) {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(read(t, name+".csv.gz")))
	must(t, err)
	records, err := csv.NewReader(z).ReadAll()
	must(t, err)

	for _, record := range records[1:] {
		all = append(all, labeledText(record))
	}
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// firstOfEachLabel returns n rows of each label, in a random order.
func firstOfEachLabel(all []labeledText, n int) (some []labeledText) {
	counts := map[string]int{}
	for _, x := range all {
		counts[x[1]]++
		if counts[x[1]] <= n {
			some = append(some, x)
		}
	}
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(some), func(i, j int) { some[i], some[j] = some[j], some[i] })
	return some
}

// withTypos drops, doubles or swaps an inner letter in one long word of each text that has any.
func withTypos(all []labeledText) (changed []labeledText) {
	const longWord = 5
	r := rand.New(rand.NewPCG(1, 3))
	for _, x := range all {
		words := strings.Fields(x[0])
		for _, i := range r.Perm(len(words)) {
			letters := []rune(words[i])
			if len(letters) < longWord {
				continue
			}

			at := 1 + r.IntN(len(letters)-2)
			a, b := letters[at], letters[at+1]
			typos := [][]rune{{b}, {a, a, b}, {b, a}}
			words[i] = string(slices.Replace(letters, at, at+2, typos[r.IntN(len(typos))]...))
			break
		}
		changed = append(changed, labeledText{strings.Join(words, " "), x[1]})
	}
	return changed
}

// textPeers returns the figures of texts.py.
func textPeers(t *testing.T, python string, learned, tested []labeledText) []float64 {
	t.Helper()
	input, err := json.Marshal([][]labeledText{learned, tested})
	must(t, err)

	cmd := exec.CommandContext(t.Context(), python, "texts.py")
	cmd.Stdin = bytes.NewReader(input)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	must(t, err)

	figures := make([]float64, 2)
	_, err = fmt.Sscan(string(out), &figures[0], &figures[1])
	must(t, err)
	return figures
}
