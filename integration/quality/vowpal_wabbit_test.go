package quality

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// python returns the Python interpreter that has Vowpal Wabbit, or "" if there is
// none.
func python() string {
	program := cmp.Or(os.Getenv("JUBATUS_VW_PYTHON"), "python3")
	if exec.Command(program, "-c", "import vowpalwabbit").Run() != nil {
		return ""
	}
	return program
}

// vowpalWabbit returns the figure of Vowpal Wabbit for a data set: like answers and
// estimates, with its default settings except for the loss function.
func vowpalWabbit(t *testing.T, python string, set *dataSet, rows []observation) float64 {
	t.Helper()
	labels := labelsOf(rows)
	options := "--oaa " + strconv.Itoa(len(labels)) + " --loss_function logistic"
	switch _, text := rows[0].data["message"]; {
	case set.estimate:
		options = ""
	case text:
		options = "--oaa " + strconv.Itoa(len(labels)) + " --loss_function hinge -b 22"
	}
	var input bytes.Buffer
	for i, row := range rows {
		features := vowpalFeatures(row)
		if i >= set.learned {
			fmt.Fprintf(&input, "|f%s\n", features)
		}
		if i < set.learned || set.learned == 0 {
			label := row.label
			if !set.estimate {
				label = strconv.Itoa(slices.Index(labels, row.label) + 1)
			}
			fmt.Fprintf(&input, "%s |f%s\n", label, features)
		}
	}
	cmd := exec.Command(python, "vowpal_wabbit.py", options)
	cmd.Stdin, cmd.Stderr = &input, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("Vowpal Wabbit: %v", err)
	}
	tested := rows[set.learned:]
	right, squares := 0, 0.0
	for i, line := range strings.Fields(string(out)) {
		x, err := strconv.ParseFloat(line, 64)
		if err != nil {
			t.Fatal(err)
		}
		if set.estimate {
			target, _ := strconv.ParseFloat(tested[i].label, 64)
			squares += (x - target) * (x - target)
		} else if labels[int(x)-1] == tested[i].label {
			right++
		}
	}
	if set.estimate {
		return math.Sqrt(squares / float64(len(tested)))
	}
	return float64(right) / float64(len(tested))
}

// vowpalFeatures returns the words of a text, or the numbers, in the input format.
func vowpalFeatures(row observation) string {
	var b strings.Builder
	if text, ok := row.data["message"].(string); ok {
		words := strings.Fields(strings.NewReplacer(":", "_", "|", "_").Replace(text))
		slices.Sort(words)
		for _, w := range slices.Compact(words) {
			b.WriteString(" " + w)
		}
		return b.String()
	}
	for i := range len(row.data) {
		key := fmt.Sprint("column", i)
		fmt.Fprintf(&b, " %s:%v", key, row.data[key])
	}
	return b.String()
}
