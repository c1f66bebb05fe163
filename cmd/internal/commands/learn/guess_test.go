package learn

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/xuri/excelize/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const (
	second = `{"edition": 2, "method": "adaptive"}`
	third  = `{"edition": 3, "method": "adaptive"}`
)

// expect fails unless a text has all parts.
func expect(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %s in\n%s", part, text)
		}
	}
}

func content(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestOnlyChoicesArePermanent(t *testing.T) {
	folder(t, map[string]string{"2.conf": second, "3.conf": third,
		"own.conf": `{"edition": 3, "method": "adaptive", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`,
		"t.csv":    repeat("n,c,same,a,b,d,y", 40, func(i int) string { return fmt.Sprintf("%d,c%d,DE,%d,%d,1,%d", i%7, i%3, i%4, i%5, i%2) })})
	for _, config := range []string{"3.conf", "2.conf", "own.conf"} {
		resultOf(t, "", "t.csv", "--label", "y", "--text", "a", "--number", "b", "--ignore", "d", "--config", config)
		text := content(t, "t.json")
		expect(t, text, `"a": "category"`, `"b": "number"`, `"d": "ignored"`, `"y": {"kind": "ignored", "target": true}`)
		if config == "3.conf" {
			expect(t, text, `"n": {"kind": "number", "guessed": true}`, `"c": {"kind": "category", "guessed": true}`, `"same": {"kind": "ignored", "guessed": true}`)
		} else {
			expect(t, text, `"n": "number"`, `"c": "category"`, `"same": "ignored"`)
		}
	}
}

// Values against the guesses of learn reach the model, from predict as from a request.
func TestPredictFollowsModelBeyondGuesses(t *testing.T) {
	folder(t, map[string]string{"3.conf": third,
		"t.csv": repeat("tariff,country,y", 100, func(i int) string { return fmt.Sprintf("%d,DE,%c", i%4, 'a'+i%2) })})
	resultOf(t, "", "t.csv", "--label", "y", "--config", "3.conf")
	m, err := embedded.Open(embedded.Config{Type: "classifier", Model: "t.jubatus"})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	later := []client.Example{{Label: "c", Data: client.Datum{"tariff": "pro", "country": "DE"}}, {Label: "d", Data: client.Datum{"tariff": 1, "country": "FR"}},
		{Label: "b", Data: client.Datum{"tariff": 1, "country": "DE"}}, {Label: "a", Data: client.Datum{"tariff": "-", "country": "DE"}}}
	for range 200 {
		if _, err := m.Classifier("").Train(t.Context(), later...); err != nil {
			t.Fatal(err)
		}
	}
	paths, err := m.Classifier("").Save(t.Context(), "later")
	if err != nil || len(paths) != 1 {
		t.Fatal(paths, err)
	}
	for _, path := range paths {
		got, _ := predicted(t, "tariff,country\npro,DE\n1,FR\n1,DE\n-,DE\n", path, "-")
		for i, x := range later {
			text, _ := json.Marshal(x.Data) // it has only texts and integers
			encoded, err := jsonwire.AppendArg(nil, &service.Field{Type: &service.Type{Kind: service.Datum}}, text)
			if err != nil {
				t.Fatal(err)
			}
			want, err := (&estimator.Model{Client: m, Type: "classifier"}).Answers(t.Context(), []examples.Example{{Datum: encoded}})
			if err != nil {
				t.Fatal(err)
			}
			if p, _ := strconv.ParseFloat(got[i+1][3], 64); got[i+1][2] != x.Label || math.Abs(p-want[0].Share) > 1e-5 {
				t.Errorf("%q, want %s with %v", got[i+1], x.Label, want[0].Share)
			}
		}
	}

	// In a file for this server, neither a constant column nor a name is left out.
	known, err := (&estimator.Model{Client: m, Type: "classifier"}).Knowledge(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	text := "tariff,country,y\npro,FR,c\n" + strings.Repeat("1,FR,d\n2,FR,a\n", 30)
	file, err := table.Open(t.Context(), "-", strings.NewReader(text), dataset.Options{}, table.Ahead{Bytes: table.Memory}, nil)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := examples.ForTraining(file, known, examples.Choices{Label: "y"})
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(rows.LabeledInMemory()[0].Data()); got != "map[country:FR tariff:pro]" {
		t.Errorf("the server gets %s", got)
	}
}

// Codes decide the label, and have no useful order.
func TestStatedTypes(t *testing.T) {
	type row struct {
		Store string `parquet:"store"`
		Y     string `parquet:"y"`
	}
	label := func(i int) string { return []string{"no", "yes"}[i%60*(i%60)%7%2] }
	table := func(header, pattern string) string {
		return repeat(header, 1200, func(i int) string { return fmt.Sprintf(pattern, 1000+i%60, label(i)) })
	}
	folder(t, map[string]string{"2.conf": second, "3.conf": third, "strings.jsonl": table("", `{"store": "%d", "y": %q}`),
		"long.jsonl": table("", `{"store": 92128271656125%d, "y": %q}`), "long.csv": table("store,y", "92128271656125%d,%s"),
		"amounts.jsonl": repeat("", 40, func(i int) string { return fmt.Sprintf(`{"store": "%d", "y": %q}`, i*i, label(i)) })})
	var rows []row
	book := excelize.NewFile()
	for i := range 1201 {
		cells := []any{strconv.Itoa(1000 + i%60), label(i)}
		rows = append(rows, row{cells[0].(string), label(i)})
		if i == 0 {
			cells = []any{"store", "y"}
		}
		if err := book.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &cells); err != nil {
			t.Fatal(err)
		}
	}
	if err, err2 := parquet.WriteFile("strings.parquet", rows), book.SaveAs("strings.xlsx"); err != nil || err2 != nil {
		t.Fatal(err, err2)
	}
	for _, file := range []string{"strings.jsonl", "strings.parquet", "strings.xlsx", "long.jsonl", "long.csv"} {
		p := resultOf(t, "", file, "--label", "y", "--config", "3.conf", "--test", "20%", "--out", "m")
		expect(t, content(t, "m.json"), `"store": {"kind": "category", "guessed": true}`)
		if _, stderr := predicted(t, "", "m.jubatus", file); p.Results[0].Test.Accuracy < 1 || len(p.Warnings) > 0 || !strings.HasPrefix(stderr, "Right: 100.0 %") {
			t.Errorf("%s: %+v\n%s", file, p, stderr)
		}
		if p := resultOf(t, "", file, "--label", "store", "--config", "3.conf", "--out", "m"); p.Type != "classifier" || len(p.Results[0].Labels) != 60 {
			t.Errorf("%s, with the codes as labels: %+v", file, p)
		}
	}
	for file, config := range map[string]string{"amounts.jsonl": "3.conf", "strings.parquet": "2.conf"} {
		p := resultOf(t, "", file, "--label", "y", "--config", config, "--out", "m")
		expect(t, strings.Join(p.Warnings, "\n"), "read as numbers. If these are codes, add --text store")
	}
}
