package learn

import (
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

func fileText(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestReplacedModelHasNoEffect(t *testing.T) {
	files := map[string]string{
		"dates.csv":  loads(60, germanTime),
		"hidden.csv": repeat("at;shop;load", 60, func(i int) string { return fmt.Sprint("########;s", i%3, ";", i%17) }),
		"codes.csv":  repeat("app,ms", 400, func(i int) string { return fmt.Sprint(versions[i%4], ",", i%17) }),
		"years.csv":  doubtfulHeaders["--type anomaly"],
	}
	for _, test := range []struct{ name, earlier, args string }{
		{"ignored dates", "hidden.csv --label load --linear", "dates.csv --label load --linear"},
		{"dates as texts", "dates.csv --label load --linear --text at", "dates.csv --label load --linear"},
		{"codes as dates", "codes.csv --label ms --linear --dates app=ymd", "codes.csv --label ms --linear"},
		{"header as a row", "years.csv --type anomaly --header no", "years.csv --type anomaly"},
	} {
		t.Run(test.name, func(t *testing.T) {
			args := strings.Fields(test.args + " --out m")
			folder(t, files)
			want := resultOf(t, "", args...)
			wantConfig := fileText(t, "m.json")

			folder(t, files)
			resultOf(t, "", strings.Fields(test.earlier+" --out m")...)
			if fileText(t, "m.json") == wantConfig {
				t.Fatal("the earlier model has the same configuration")
			}

			if got := resultOf(t, "", args...); !reflect.DeepEqual(got, want) {
				t.Errorf("the result is %+v, want %+v", got, want)
			}
			if got := fileText(t, "m.json"); got != wantConfig {
				t.Errorf("the configuration is %s, want %s", got, wantConfig)
			}
		})
	}
}

// Stored model files can have the word "dates=text" at the end of their ids.
func TestModelWithMarkedID(t *testing.T) {
	folder(t, map[string]string{"t.csv": loads(60, germanTime)})
	resultOf(t, "", strings.Fields("t.csv --label load --linear --dates none")...)

	f, err := modelfile.Read("t.jubatus")
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(f.System.ID, "dates") {
		t.Errorf("a new model has the id %q", f.System.ID)
	}

	model, err := f.Model()
	if err != nil {
		t.Fatal(err)
	}
	f.System.ID += " dates=text"
	marked := append(modelfile.Head(f.System, model.Rest()), model.Rest()...)
	if err := os.WriteFile("t.jubatus", marked, 0o600); err != nil {
		t.Fatal(err)
	}

	resultOf(t, "", strings.Fields("t.csv --label load --from t.jubatus --out continued")...)
	if config := fileText(t, "continued.json"); config != f.System.Config {
		t.Errorf("the continued model has the configuration %s, want %s", config, f.System.Config)
	}

	resultOf(t, "", strings.Fields("t.csv --label load --linear")...)
	if config := fileText(t, "t.json"); !strings.Contains(config, `"dmy"`) {
		t.Errorf("the new model has no notation: %s", config)
	}
}
