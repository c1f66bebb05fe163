package page

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// learnedServer starts a server with the model that "jubatus learn" makes of three separate groups of rows.
func learnedServer(t *testing.T, typ string, options ...string) *harness.Server {
	t.Helper()
	rows := "noise,width,<i>height</i>,kind\n"
	for i := range 300 {
		group := i % 3
		rows += fmt.Sprintf("%d,%.1f,%.1f,%c\n", i*31%17, float64(group*40+i*7919%101/10), float64(group%2*30+i*104729%89/10), 'a'+group)
	}
	out := filepath.Join(t.TempDir(), "shapes")
	args := append([]string{"learn", harness.WriteFile(t, "shapes.csv", rows), "--type", typ, "--out", out}, options...)
	if code, _, stderr := harness.RunProgram(t, "", "jubatus", args...); code != 0 {
		t.Fatal(stderr)
	}
	return harness.Serve(t, "juba"+typ, "{}", "--model_file", out+".jubatus")
}

// The view Model shows what each kind of model has learned, accessibly and with users' text as text.
func TestPageShowsTheModel(t *testing.T) {
	need.System(t)
	t.Parallel()
	checker, err := os.ReadFile(filepath.Join(harness.NodeClient(t), "node_modules/axe-core/axe.min.js"))
	if err != nil {
		t.Fatal(err)
	}
	browser := harness.StartBrowser(t)
	var readings []any
	for i := range 300 {
		readings = append(readings, map[string]any{"cpu": 20 + i*7%11, "host": "<i>web1</i>"})
	}
	var visits [][]any
	for i := range 90 {
		visits = append(visits, []any{"", map[string]any{"at": fmt.Sprintf("2024-0%d-01 00:00", 1+i%3*4), "plan": fmt.Sprint("p", i%3)}})
	}
	var payments [][]any
	for range 20 {
		call := append(slices.Repeat([][]any{{"fine", map[string]any{"shop": "a"}}}, 19), []any{"<i>fraud</i>", map[string]any{"shop": "b"}})
		payments = append(payments, []any{"train", call})
	}
	// examples returns a call of train with n times the same example.
	examples := func(n int, head any) []any {
		return []any{"train", slices.Repeat([][]any{{head, map[string]any{"shop": "a"}}}, n)}
	}
	for name, test := range map[string]struct {
		server *harness.Server
		says   []string
	}{
		"classifier": {learnedServer(t, "classifier", "--label", "kind", "--test", "10%"),
			[]string{"100.0 % right", "shapes.jubatus on 30 test rows, after learning 270 rows", "most common label is right for 33 %"}},
		"regression": {learnedServer(t, "regression", "--label", "width"),
			[]string{"(RMSE)", "on 300 rows, each answered before it was learned", "The mean is off by 32.8."}},
		"skew":       {harness.SkewedServer(t, "classifier"), []string{"<i>price</i>: " + harness.SkewOfPrices}},
		"first-call": {harness.TaughtServer(t, "classifier", examples(300, "fine")), []string{"Too early to tell", "has learned 300 examples"}},
		"backfill": {harness.TaughtServer(t, "classifier", examples(300, "fine"), examples(400, "fine"), examples(100, "fraud")),
			[]string{"does not beat the most frequent label or the previous label", "the most frequent label 80", "shares of the labels jumped"}},
		"rare": {harness.TaughtServer(t, "classifier", payments...),
			[]string{"The average precision for <i>fraud</i> is", "Guessing would have a precision of 5 %", "of the label are found"}},
		"range": {servePrices(t), []string{"The 90 % range had the value in"}},
		"step": {harness.TaughtServer(t, "regression", examples(100, 10), examples(100, 30)),
			[]string{"does not beat the mean or the previous value", "on the last 100 examples", "the mean 20"}},
		"clusters": {learnedServer(t, "clustering", "--ignore", "noise"),
			[]string{"3 clusters", "width: 0 to 90", "<i>height</i>: 0 to 38", "33 % of the points"}},
		"times": {harness.TaughtServer(t, "clustering", []any{"push", visits}),
			[]string{"3 clusters", "at: 2024-01-01 00:00 to 2024-09-01 00:00", "at: 2024-05-01 00:00, plan: p1"}},
		"no-clusters": {harness.TaughtServer(t, "clustering"), []string{"No clusters yet"}},
		"anomalies": {harness.TaughtServer(t, "anomaly", []any{"add_bulk", readings}, []any{"add", map[string]any{"cpu": 95, "host": "<i>web1</i>"}}),
			[]string{"Latest anomalies", "Scores from 3 are anomalies", "host: <i>web1</i>, cpu: 95", "id 300", "cpu is 95, far from its mean"}},
		"arms": {harness.TaughtServer(t, "bandit", []any{"register_arm", "red"}, []any{"register_arm", "<i>blue</i>"}, []any{"register_arm", "green"},
			[]any{"train", [][]any{{"red", 0, map[string]any{}}, {"<i>blue</i>", 1, map[string]any{}}, {"<i>blue</i>", 0, map[string]any{}}}}),
			[]string{"3 arms, led by <i>blue</i>", "0.500", "2 trials"}},
		"logged": {harness.TaughtServer(t, "bandit", []any{"register_arm", "red"}, []any{"train", slices.Repeat([][]any{{"red", 2, map[string]any{}}}, 100)}),
			[]string{"includes 100 logged choices, which have earned 2"}},
	} {
		p := harness.OpenTab(t, browser, "http://"+test.server.Addr+"/#model", "light", 1280, 900)
		for _, text := range test.says {
			p.Says(t, "main", text)
		}
		harness.Evaluate[bool](t, p, string(checker)+"; true")
		if found := violations(t, p); len(found) > 0 {
			t.Errorf("%s: %s", name, strings.Join(found, "\n"))
		}
	}
}
