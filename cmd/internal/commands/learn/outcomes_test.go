package learn

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

func openClassifier(t *testing.T, file string) client.Classifier {
	t.Helper()
	m, err := embedded.Open(embedded.Config{Type: "classifier", Model: file})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(m.Close)
	return m.Classifier("")
}

// kinds returns those of the columns that a model file has learned.
func kinds(t *testing.T, file string) map[string]string {
	t.Helper()
	columns, err := openClassifier(t, file).GetColumns(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, c := range columns {
		if c.Count > 0 {
			all[c.Key] = c.Kind
		}
	}
	return all
}

// lines returns n lines.
func lines(n int, line func(i int) string) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(line(i) + "\n")
	}
	return b.String()
}

func TestJoinFiles(t *testing.T) {
	first := time.Date(2026, 5, 31, 12, 0, 0, 0, time.UTC)
	viewed := func(i int) time.Time { return first.Add(time.Duration(i) * time.Minute) }
	clicked := func(i int) time.Time { return viewed(4 * i).Add(time.Duration(1+i%2*20) * time.Minute) } // every second one is late
	folder(t, map[string]string{
		"views.csv":  "id,at,ad\n" + lines(200, func(i int) string { return fmt.Sprintf("%d,%s,a%d", i, viewed(i).Format(time.DateTime), i%4) }),
		"clicks.csv": "id,at\n" + lines(50, func(i int) string { return fmt.Sprintf("%d,%s", 4*i, clicked(i).Format(time.RFC3339)) }),
		"clicks.json": lines(50, func(i int) string {
			return fmt.Sprintf(`{"view": %d, "ts": %d, "clicked": true}`, 4*i, clicked(i).UnixMilli())
		}),
		"early.csv": "id,at\n" + lines(50, func(i int) string { return fmt.Sprintf("%d,%s", 4*i, viewed(4*i-i%2*5).Format(time.RFC3339)) }),
		"half.csv":  "id,at\n" + lines(100, func(i int) string { return fmt.Sprintf("%d,%s", i, viewed(i).Format(time.RFC3339)) }),
		"cut.csv":   "id,at\n" + lines(50, func(i int) string { return fmt.Sprintf("%d,%s", 2*i, viewed(2*i).Format(time.RFC3339)) }),
		"ids.csv":   "id,clicked\n0,buy\n1,cart\n1,buy\n",
		"twice.csv": "id,sent,seen\n0,2026-05-31 12:01,2026-05-31 13:00\n",
	})
	for options, c := range map[string]struct {
		labels  map[string]uint64
		message string
	}{
		"clicks.csv --on id --within 10m --otherwise no":                {map[string]uint64{"yes": 25, "no": 175}, "25 other outcomes were late"},
		"early.csv --on id --within 10m --otherwise no":                 {map[string]uint64{"yes": 25, "no": 175}, "25 are from before their events"},
		"half.csv --on id --within 10m --otherwise no":                  {nil, "no outcomes since 2026-05-31T13:39:00Z"},
		"half.csv --on id --within 10m --otherwise no --ignore-silence": {map[string]uint64{"yes": 100, "no": 100}, ""},
		"cut.csv --on id --within 10m --otherwise no":                   {map[string]uint64{"yes": 45, "no": 44}, "111 events of such periods are left out"},
		"cut.csv --on id --within 10m --otherwise no --ignore_silence":  {map[string]uint64{"yes": 50, "no": 150}, ""},
		"ids.csv --on id --otherwise none":                              {map[string]uint64{"buy": 1, "cart": 1, "none": 198}, "2 joined, 0 early, 0 late, 1 repeated"},
		"clicks.csv --on id --otherwise no":                             {map[string]uint64{"yes": 50, "no": 150}, "50 events had an outcome"},
		"clicks.json --on id=view --within 10m --otherwise false":       {map[string]uint64{"true": 25, "false": 175}, "25 events"},
		"ids.csv --on id --within 10m --otherwise none":                 {nil, "--within needs the times of the outcomes"},
		"twice.csv --on id --within 10m --otherwise no --time at=sent":  {map[string]uint64{"yes": 1, "no": 199}, ""},
		"twice.csv --on id --within 10m --otherwise no":                 {nil, "several columns have times"},
		"clicks.json --on id --within 10m --otherwise no":               {nil, `has no id in the column "id"`},
		"clicks.json --on view --within 10m --otherwise no":             {nil, `there is no column "view", which --on names`},
		"clicks.csv --on id --within 10m --otherwise none":              {nil, "the outcome has no label"},
		"clicks.csv --on id --within 10 --otherwise no":                 {nil, "--within is a duration"},
		"clicks.csv --on id":                                            {nil, "--outcomes needs further options"},
		"kafka://localhost/clicks --on id --within 10m --otherwise no":  {nil, "needs a file"},
		"clicks.csv --on ad=id --within 10m --otherwise no --ignore id": {nil, "no event has an outcome"},
	} {
		code, _, stderr := execute("", strings.Fields("views.csv --label clicked --outcomes "+options)...)
		if (code == 0) != (c.labels != nil) || !strings.Contains(stderr, c.message) {
			t.Errorf("%s: code %d, want %q:\n%s", options, code, c.message, stderr)
		} else if code == 0 {
			labels, err := openClassifier(t, "views.jubatus").GetLabels(t.Context())
			if _, learned := kinds(t, "views.jubatus")["id"]; err != nil || !maps.Equal(labels, c.labels) || learned {
				t.Errorf("%s: learned %v and %v, %v", options, labels, kinds(t, "views.jubatus"), err)
			}
		}
	}
}

// expectSilenceError checks that a command fails with the cause and the option, and writes no m.jubatus.
func expectSilenceError(t *testing.T, args string) {
	t.Helper()
	code, _, stderr := execute("", strings.Fields(args)...)
	_, message, _ := strings.Cut(stderr, "jubatus learn: ")
	if code != 1 {
		t.Errorf("code %d:\n%s", code, stderr)
	}
	expect(t, message, "has no outcomes since", "--ignore-silence")
	if _, err := os.Stat("m.jubatus"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a model was written: %v", err)
	}
}

// pipeOf returns the name of a pipe with a short text.
func pipeOf(t *testing.T, text string) string {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	defer w.Close()

	if _, err := w.WriteString(text); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint("/dev/fd/", r.Fd())
}

func TestSilenceOfFilesInventsNoLabels(t *testing.T) {
	const options = " --out m --label clicked --on id --within 10m --otherwise no --outcomes "
	log := func(from, to, step int) string {
		return repeat("id,at,ad", (to-from)/step, func(i int) string {
			minute := from + i*step
			return fmt.Sprintf("%d,2026-05-31 %02d:%02d,a%d", minute, minute/60, minute%60, minute%7)
		})
	}
	views, clicks := log(0, 200, 1), log(0, 100, 2)
	folder(t, map[string]string{"views.csv": views, "clicks.csv": clicks, "all.csv": log(0, 100, 1), "early.csv": log(0, 40, 1), "late.csv": log(40, 200, 1)})

	expectSilenceError(t, "views.csv"+options+"all.csv")
	expectSilenceError(t, pipeOf(t, views)+options+"clicks.csv")
	expectSilenceError(t, "early.csv --test "+pipeOf(t, log(40, 200, 1))+options+"clicks.csv")

	// A server learns the events of a pipe at once, so the reading must stop at a silence. The outcomes after it stay unused.
	writeFiles(t, map[string]string{"resumed.csv": clicks + log(300, 400, 2)})
	_, _, stderr := execute("", strings.Fields(pipeOf(t, log(0, 400, 1))+options+"resumed.csv")...)
	expect(t, stderr, "50 joined", "has no outcomes from")

	for args, want := range map[string]int{
		"views.csv" + options + pipeOf(t, clicks):                       89,
		pipeOf(t, views) + " --ignore-silence" + options + "clicks.csv": 200,
	} {
		if got := resultOf(t, "", strings.Fields(args)...).Results[0].Learned.Examples; got != want {
			t.Errorf("%s: %d examples, want %d", args, got, want)
		}
	}

	tested := resultOf(t, "", strings.Fields("early.csv --test late.csv"+options+"clicks.csv")...).Results[0].Test.Examples
	if tested != 49 {
		t.Errorf("%d events were tested, want the 49 before the silence", tested)
	}
}

// Only the views with a click are covered, which is too little for a model.
func TestSilenceOfTopicInventsNoLabels(t *testing.T) {
	folder(t, nil)
	brokers := kafkatest.Start(t)
	views, clicks := brokers.Topic(t, 1), brokers.Topic(t, 1)
	first := time.Now().Add(-24 * time.Hour)
	for topic, n := range map[*kafkatest.Topic]int{views: 600, clicks: 200} {
		var records []*kgo.Record
		for i := range n {
			records = append(records, &kgo.Record{Value: fmt.Appendf(nil, `{"id": %d, "ad": "a%d"}`, i, i%7), Timestamp: first.Add(time.Duration(i) * time.Second)})
		}
		topic.WriteRecords(t, records...)
	}

	args := views.URL + " --out m --label clicked --on id --within 1m --otherwise no --outcomes " + clicks.Name
	expectSilenceError(t, args)

	resultOf(t, "", strings.Fields(args+" --ignore-silence")...)
	labels, err := openClassifier(t, "m.jubatus").GetLabels(t.Context())
	if err != nil || !maps.Equal(labels, map[string]uint64{"yes": 200, "no": 400}) {
		t.Errorf("learned %v, %v", labels, err)
	}
}

func TestNameCoversNestedValues(t *testing.T) {
	folder(t, map[string]string{
		"changes.json": lines(60, func(i int) string {
			return fmt.Sprintf(`{"op": "u%d", "before": {"y": %d, "tags": [{"t": %[2]d}]}, "after": {"y": %[2]d, "x": %d}}`, i%3, i%2, i%7)
		}),
		"speeds.csv":  "km,km/h,y\n" + lines(60, func(i int) string { return fmt.Sprintf("%d,%d,%d", i%5, i%7, i%2) }),
		"second.json": `{"edition": 2, "method": "adaptive", "columns": {"before": "ignored", "op": "ignored"}}`,
		"third.json":  `{"edition": 3, "method": "adaptive", "columns": {"before": "ignored", "op": "ignored"}}`,
	})
	for args, want := range map[string]string{
		"changes.json --label after/y --ignore before --ignore op": "after/x",
		"changes.json --label y --record after":                    "x",
		"changes.json --label after/y --config second.json":        "after/x",
		"changes.json --label after/y --config third.json":         "after/x",
		"speeds.csv --label y --ignore km":                         "km/h",
	} {
		resultOf(t, "", append(strings.Fields(args), "--out", "m", "--force")...)
		if got := kinds(t, "m.jubatus"); len(got) != 1 || got[want] == "" {
			t.Errorf("%s: learned %v, want %s", args, got, want)
		}
	}
	resultOf(t, "", "changes.json", "--label", "after/y", "--ignore", "before", "--out", "m", "--force")
	if text, _ := os.ReadFile("m.json"); !strings.Contains(string(text), `"before": "ignored"`) {
		t.Errorf("later members of the object are not ignored:\n%s", text)
	}
}

func TestTimesSince1970(t *testing.T) {
	for _, c := range []struct {
		name       string
		unit       int64
		kind, text string
	}{
		{"timestamp", 1, "time", ""}, {"createdAt", 1e3, "time", ""}, {"event_ts", 1e9, "time", ""},
		{"serial", 1e3, "number", `"serial" looks like times`},
	} {
		folder(t, map[string]string{"views.csv": c.name + ",y\n" + lines(300, func(i int) string {
			seconds := int64(1_790_000_000 + i*997)
			return fmt.Sprint(seconds*c.unit, ",", seconds/3600%24 >= 18)
		})})
		_, _, stderr := execute("", "views.csv", "--label", "y")
		if kind := kinds(t, "views.jubatus")[c.name]; kind != c.kind || strings.Contains(stderr, "looks like times") != (c.text != "") {
			t.Errorf("%s has the kind %s:\n%s", c.name, kind, stderr)
		}
	}
}

func TestFoldersWithDeletedRows(t *testing.T) {
	for name, c := range map[string]struct{ marker, read string }{
		"Apache Iceberg, whose": {"t/metadata/00002-a1.metadata.json", "t"},
		"Apache Iceberg":        {"t/metadata/v2.gz.metadata.json", "t/data/year=2026"},
		"Apache Hudi":           {"t/.hoodie/hoodie.properties", "."},
		"Delta Lake":            {"t/data/_delta_log/0.json", "t"},
	} {
		folder(t, nil)
		for _, path := range []string{c.marker, "t/data/year=2026/0.parquet"} {
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		if code, _, stderr := execute("", c.read, "--label", "y"); code == 0 || !strings.Contains(stderr, "is a table of "+name) {
			t.Errorf("%s: %s", c.marker, stderr)
		}
	}
}
