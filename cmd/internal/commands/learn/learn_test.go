package learn

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/commands/predict"
	"github.com/jubatus/jubatus-go/cmd/internal/training/score"
	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// execute runs the command and returns its exit code and output. The package cli has
// global variables, so it must not run in parallel.
func execute(stdin string, args ...string) (code int, stdout, stderr string) {
	return executeAny(stdin, append([]string{"learn"}, args...)...)
}

// executeAny is execute with the name of the command.
func executeAny(stdin string, args ...string) (code int, stdout, stderr string) {
	var out, diag bytes.Buffer
	app := &cli.App{
		Name: "jubatus", Reader: strings.NewReader(stdin), Writer: &out, ErrWriter: &diag,
		Commands:       []*cli.Command{Command(func(name string) string { return "jubatus " + name }), predict.Command()},
		ExitErrHandler: func(*cli.Context, error) {},
	}
	err := app.Run(append([]string{"jubatus"}, args...))
	if exit, ok := errors.AsType[cli.ExitCoder](err); ok {
		code = exit.ExitCode()
		diag.WriteString(exit.Error())
	} else if err != nil {
		code = -1
		diag.WriteString(err.Error())
	}
	return code, out.String(), diag.String()
}

// folder changes to a new folder with files.
func folder(t *testing.T, files map[string]string) {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, text := range files {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// resultOf runs the command and returns its result.
func resultOf(t *testing.T, stdin string, args ...string) *published {
	t.Helper()
	code, stdout, stderr := execute(stdin, append(args, "--format", "json")...)
	if code != 0 {
		t.Fatalf("%q: code %d, %s", args, code, stderr)
	}
	p := new(published)
	if err := json.Unmarshal([]byte(stdout), p); err != nil {
		t.Fatalf("%v\n%s", err, stdout)
	}
	return p
}

// published is the part of the result in JSON that tests need.
type published struct {
	Type                string
	Shuffled            bool
	OrderedBy           string `json:"ordered_by"`
	Skipped, Weightless int
	Files               []string
	Warnings            []string
	Columns             []struct {
		Name   string
		NGrams bool
	}
	Results []struct {
		Method                  string
		Learned, Baseline, Test figures
		Error                   string
		Labels                  []score.LabelResult
	}
}

type figures struct {
	Examples            int
	Accuracy, Rmse, Mae float64
}

// The command in the documentation makes a good model, a configuration and a
// picture.
func TestIris(t *testing.T) {
	folder(t, map[string]string{"iris.csv": string(docs.Iris)})
	code, stdout, stderr := execute("", "iris.csv", "--label", "species")
	if code != 0 || stderr != "" {
		t.Fatalf("code %d, %s", code, stderr)
	}
	for _, want := range []string{
		"iris.csv: 150 rows\n", "species       label   3 different", "petal_length  number  1 to 6.9",
		"sorted by species", "(the most frequent label alone: 33.3 %)",
		"jubatus serve iris.jubatus\n", "jubatus predict iris.jubatus FILE\n", "label       rows  recall  precision\n",
		`curl localhost:9199/v1/predict -d '{"sepal_length": 5.1, "sepal_width": 3.5, "petal_length": 1.4, "petal_width": 0.2}'`,
	} {
		if !strings.Contains(stdout, want) {
			t.Errorf("the output lacks %q:\n%s", want, stdout)
		}
	}

	// The model works, and its configuration is the other file.
	m, err := embedded.Open(embedded.Config{Type: "classifier", Model: "iris.jubatus"})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	scores, err := m.Classifier("").Classify(t.Context(), client.Datum{"petal_length": 1.4, "petal_width": 0.2, "sepal_length": 5, "sepal_width": 3.4})
	if err != nil || len(scores) != 1 || len(scores[0]) != 3 {
		t.Fatal(scores, err)
	}
	config, err := m.Classifier("").GetConfig(t.Context())
	if text, err2 := os.ReadFile("iris.json"); err != nil || err2 != nil || string(text) != config {
		t.Errorf("%v, %v, iris.json is %s, and the model has %s", err, err2, text, config)
	}

	p := resultOf(t, "", "--label", "species", "iris.csv", "--test=30%") // replaces its own files
	if r := p.Results[0]; !p.Shuffled || r.Test.Examples != 45 || r.Learned.Examples != 150 || r.Test.Accuracy < 0.9 || r.Learned.Accuracy < 0.8 {
		t.Errorf("%+v", p)
	}
}

// Files that are not from this command remain.
func TestOverwrite(t *testing.T) {
	text := string(docs.Iris)
	folder(t, map[string]string{"iris.csv": text, "iris.json": "{}", "data.json": "{\"a\": 1, \"y\": 0}\n{\"a\": 2, \"y\": 1}"})
	code, _, stderr := execute("", "iris.csv", "--label", "5")
	if code != 1 || !strings.Contains(stderr, "iris.json exists and is not from an earlier run") {
		t.Errorf("code %d, %s", code, stderr)
	}
	if p := resultOf(t, "", "iris.csv", "--label", "5", "--out", "x"); strings.Join(p.Files, " ") != "x.jubatus x.json x.svg" {
		t.Errorf("files %q", p.Files)
	}
	if p := resultOf(t, "", "iris.csv", "--label", "5", "--force"); p.Files[1] != "iris.json" {
		t.Errorf("files %q", p.Files)
	}
	if p := resultOf(t, "", "data.json", "--label", "y"); p.Files[1] != "data-model.json" {
		t.Errorf("files %q", p.Files)
	}
	if p := resultOf(t, text, "-", "--label", "5"); p.Files[1] != "model.json" {
		t.Errorf("files %q", p.Files)
	}
	// A configuration can be used again after a change, but the input is not replaced.
	if err := os.WriteFile("model.json", []byte(`{"method": "PA", "converter": "auto"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if p := resultOf(t, text, "-", "--label", "5", "--config", "./model.json"); p.Files[1] != "model.json" {
		t.Errorf("files %q", p.Files)
	}
	code, _, stderr = execute("", "data.json", "--label", "y", "--out", "./data", "--force")
	if code != 1 || !strings.Contains(stderr, "data.json would be replaced") {
		t.Errorf("code %d, %s", code, stderr)
	}
	if all, err := filepath.Glob("*"); err != nil || len(all) != 3+3+2+3+3 {
		t.Errorf("%q, %v", all, err)
	}
}

func TestMisuse(t *testing.T) {
	folder(t, map[string]string{"a.csv": "a,b\n1,x\n2,y\n"})
	for _, test := range []struct{ args, want string }{
		{"", "a FILE is needed"},
		{"a.csv absent.csv", "open absent.csv: no such file"},
		{"a.csv -", "standard input cannot be combined"},
		{"a.csv --from a.csv", "a.csv is not a model file"},
		{"a.csv --from m.jubatus --linear", "--from cannot be combined"},
		{"a.csv", "which column is to be predicted? The columns are a, b"},
		{"b.csv --label b", "open b.csv: no such file"},
		{"a.csv --lable b", "there is no option --lable"},
		{"a.csv --label", "the option --label needs a value"},
		{"a.csv --label b --type bandit", "--type is one of classifier, regression, anomaly, clustering"},
		{"a.csv --label b --format csv", "--input-format is for FILE"},
		{"a.csv --label b --test 100%", "the share must be above 0%"},
		{"a.csv --label b --test c.csv", "--test: open c.csv"},
		{"a.csv --label b --test 20", "for a share, write 20%"},
		{"a.csv --label b --ignore a", "there is no column to predict \"b\" from"},
		{"a.csv --label b --out no/x", "no such file"},
		{"a.csv --label b --config c.json", "open c.json"},
		{"a.csv --label b --server x --compare", "--server cannot be combined"},
		{"a.csv --label b --name x", "--name needs --server"},
		{"a.csv --label b --input-format xls", `there is no format "xls"`},
	} {
		code, stdout, stderr := execute("", strings.Fields(test.args)...)
		if code != 1 || stdout != "" && test.want != "open c.json" || !strings.Contains(stderr, test.want) {
			t.Errorf("%s: code %d, %s%s; want %s", test.args, code, stdout, stderr, test.want)
		}
	}
	if code, stdout, _ := execute("", "a.csv", "--help"); code != 0 || !strings.Contains(stdout, "--label") {
		t.Errorf("help: code %d, %s", code, stdout)
	}
	if all, err := filepath.Glob("*"); err != nil || len(all) != 1 {
		t.Errorf("%q, %v", all, err)
	}
}

// All methods are compared with each other and with the baseline, and the best one is
// saved.
func TestCompare(t *testing.T) {
	folder(t, map[string]string{"iris.csv": string(docs.Iris)})
	for _, args := range [][]string{{"--label", "species"}, {"--label", "petal_width", "--test", "99.9%"}} {
		p := resultOf(t, "", append(args, "--compare", "iris.csv")...)
		if len(p.Results) < 12 {
			t.Errorf("%q: %d methods", args, len(p.Results))
		}
		for i, r := range p.Results {
			if r.Error != "" || i > 0 && (r.Learned.Accuracy > p.Results[i-1].Learned.Accuracy || r.Test.Rmse < p.Results[i-1].Test.Rmse) {
				t.Errorf("%q: %+v is after %+v", args, r, p.Results[i-1])
			}
		}
	}
	code, stdout, stderr := execute("", "iris.csv", "--label", "species", "--compare")
	_, best, _ := strings.Cut(stdout, "  time\n")
	if code != 0 || !strings.Contains(stdout, "  the most frequent label  33.3 %\n") || !strings.Contains(stdout, "iris.jubatus: the model, "+strings.Fields(best)[0]+"\n") {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
}

// The model reads the values of a request as the command has read those of the file.
func TestServedAsLearned(t *testing.T) {
	table := "id;price;member;shop;at;label\n"
	for i := range 60 {
		table += fmt.Sprintf("k%d;1.%03d,5;%s;%d;2024-05-01T%02d:00:00;%t\n", i, 16*i, []string{"True", "False"}[i%2], 10+i%3, i%24, i%4 == 0)
	}
	folder(t, map[string]string{"t.csv": table})
	resultOf(t, "", "t.csv", "--label", "label", "--text", "shop")
	m, err := embedded.Open(embedded.Config{Type: "classifier", Model: "t.jubatus"})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	columns, err := m.Classifier("").GetColumns(t.Context())
	var kinds []string
	for _, c := range columns {
		kinds = append(kinds, c.Key+" "+c.Kind)
	}
	if got, want := strings.Join(kinds, ", "), "at time, id ignored, label ignored, member category, price number, shop category"; got != want {
		t.Errorf("columns %s, %v; want %s", got, err, want)
	}
	scores, err := m.Classifier("").Classify(t.Context(),
		client.Datum{"id": "k1", "price": "1.016,5", "member": "True", "shop": "11", "at": "2024-05-01T08:00:00", "label": "true"},
		client.Datum{"price": 1016.5, "member": true, "shop": 11, "at": 1714550400000})
	if err != nil || !slices.Equal(scores[0], scores[1]) || scores[0][0].Score == 0 {
		t.Errorf("scores %v, %v", scores, err)
	}
}

// Arrays in JSON are declared as a whole, and the printed request has all of a vector.
func TestArrays(t *testing.T) {
	var rows string
	for i := range 30 {
		rows += fmt.Sprintf(`{"tags": ["a", "t%d"], "v": [%s%d], "y": "%c"}`+"\n", i, strings.Repeat("0.5, ", 39), i%2, 'a'+i%2)
	}
	folder(t, map[string]string{"t.jsonl": rows})
	code, stdout, stderr := execute("", "t.jsonl", "--label", "y", "--linear")
	if code != 0 || !strings.Contains(stdout, `"v[39]": 0}`) {
		t.Errorf("code %d\n%s%s", code, stdout, stderr)
	}
	config, err := os.ReadFile("t.json")
	if err != nil || !strings.Contains(string(config), `"tags": {"kind": "set", "guessed": true}`) || !strings.Contains(string(config), `"v": {"kind": "vector", "guessed": true}`) {
		t.Errorf("configuration %s, %v", config, err)
	}
}

// repeat returns a header and n lines, which f returns.
func repeat(header string, n int, f func(i int) string) string {
	var b strings.Builder
	b.WriteString(header + "\n")
	for i := range n {
		b.WriteString(f(i) + "\n")
	}
	return b.String()
}
