package learn

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
)

// loans returns rows whose label depends on the income and on the sex.
func loans(seed uint64) string {
	r := rand.New(rand.NewPCG(seed, 0))
	return repeat("sex,income,granted", 600, func(int) string {
		sex, income := r.IntN(2), r.Float64()
		return fmt.Sprintf("%c,%.3f,%t", "fm"[sex], income, income+0.6*float64(sex) > 0.8)
	})
}

func mustRun(t *testing.T, stdin, command string) (stdout, stderr string) {
	t.Helper()
	code, stdout, stderr := executeAny(stdin, strings.Fields(command)...)
	if code != 0 {
		t.Fatalf("%s: %s", command, stderr)
	}
	return stdout, stderr
}

func expectRefusal(t *testing.T, command, want string) {
	t.Helper()
	if code, stdout, stderr := executeAny("", strings.Fields(command)...); code == 0 || stdout != "" || !strings.Contains(stderr, want) {
		t.Errorf("%s prints %q and %q, want a refusal with %q", command, stdout, stderr, want)
	}
}

// usesSex reports whether the column changes an answer of a model.
func usesSex(t *testing.T, model string) bool {
	t.Helper()
	stdout, _ := mustRun(t, "sex,income\nf,0.5\nm,0.5\n", "predict "+model+" -")
	lines := strings.Split(stdout, "\n")
	return lines[1][1:] != lines[2][1:]
}

func TestContinuedModelStopsUsingAColumn(t *testing.T) {
	folder(t, map[string]string{
		"may.csv": loans(1), "june.csv": loans(2), "july.csv": "income,granted\n0.1,false\n0.9,true\n",
		"fair.json": `{"method": "adaptive", "columns": {"sex": "ignored", "code": "category"}}`,
	})
	mustRun(t, "", "learn may.csv --label granted")
	if !usesSex(t, "may.jubatus") {
		t.Fatal("the first model does not use the column")
	}

	for _, options := range []string{"june.csv --ignore sex", "june.csv --ignore 1", "july.csv --ignore sex", "june.csv --config fair.json"} {
		mustRun(t, "", "learn --from may.jubatus --out next "+options)
		mustRun(t, "", "learn may.csv --from next.jubatus --out last")
		if usesSex(t, "next.jubatus") || usesSex(t, "last.jubatus") {
			t.Errorf("with %s, the model uses the column", options)
		}
		if stdout, stderr := mustRun(t, "income\n0.01\n0.99\n", "predict next.jubatus -"); !strings.Contains(stdout, "0.01,false") ||
			!strings.Contains(stdout, "0.99,true") || stderr != "" {
			t.Errorf("with %s, predict prints %s%s", options, stdout, stderr)
		}
	}
}

func TestContinuedModelIgnoresAnObject(t *testing.T) {
	nested := func(member string) string {
		return repeat("", 200, func(i int) string {
			return fmt.Sprintf(`{"user": {%q: "v%d"}, "x": %d, "y": "l%[2]d"}`, member, i%2, i%7)
		})
	}
	folder(t, map[string]string{"may.jsonl": nested("sex"), "june.jsonl": nested("town")})
	mustRun(t, "", "learn may.jsonl --label y")
	mustRun(t, "", "learn june.jsonl --from may.jubatus --ignore user")
	if text, err := os.ReadFile("june.json"); err != nil || !strings.Contains(string(text), `"user/sex": "ignored"`) {
		t.Errorf("the configuration is %s: %v", text, err)
	}
}

func TestContinuedModelRefusesWhatDoesNotFit(t *testing.T) {
	folder(t, map[string]string{
		"may.csv": loans(1), "second.json": `{"edition": 2, "method": "adaptive"}`,
		"open.json":  `{"method": "adaptive", "columns": {"other": "ignored"}}`,
		"codes.json": `{"method": "adaptive", "columns": {"income": "category"}}`,
	})
	for _, options := range []string{"--type anomaly", "--type clustering", "--label granted --config second.json"} {
		mustRun(t, "", "learn may.csv "+options)
		expectRefusal(t, "learn may.csv --from may.jubatus --ignore sex", "Only the recommended classifier and regression")
	}

	mustRun(t, "", "learn may.csv --label granted")
	expectRefusal(t, "learn may.csv --from may.jubatus --config codes.json", `differs in "columns.income"`)
	mustRun(t, "", "learn may.csv --label granted --config open.json")
	expectRefusal(t, "learn may.csv --from may.jubatus --config codes.json", `has learned the column "income" with the kind number`)
}

// The web page reads a typed target in this notation.
func TestDecimalCommasOfTheTargetAreRecorded(t *testing.T) {
	for rooms, want := range map[string]string{
		"%d":   `"rent": {"kind": "ignored", "notation": "1.234,5", "target": true}`,
		"%d,5": `"rent": {"kind": "ignored", "target": true}`,
	} {
		table := "rooms;rent\n"
		for i := range 60 {
			table += fmt.Sprintf(rooms+";%d,25\n", i%5, 300+7*i)
		}
		folder(t, map[string]string{"flats.csv": table})
		mustRun(t, "", "learn flats.csv --label rent")
		mustRun(t, "", "learn flats.csv --from flats.jubatus --out next")
		mustRun(t, "", "predict next.jubatus flats.csv")
		if config, _ := os.ReadFile("flats.json"); !strings.Contains(string(config), want) {
			t.Errorf("the configuration is %s, want %s", config, want)
		}
	}
}
