package examples

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// topic returns a table whose first rows are some records.
func topic(t *testing.T, records ...string) *table.Table {
	t.Helper()
	rows := read(t, strings.Join(records, "\n"))
	rows.Endless, rows.Paused = true, true
	return rows
}

func TestRecordsWithARenamedColumnAreRejected(t *testing.T) {
	records := []struct{ text, cause string }{
		{`{"area": 80, "rooms": 3, "request": "a"}`, ""},
		{`{"rooms": 3, "request": "b"}`, ""},
		{`{"rooms": 3, "note": "ignored"}`, ""},
		{`{"area": 80, "rooms": 3, "floor": 2}`, ""},
		{`{"size": 80, "rooms": 3, "request": "c"}`, `lacks "area", which the model has learned, and has the unknown "size"`},
		{`{"size": 90, "rooms": 3}`, `lacks "area"`},
		{`{"area": 80, "chambers": 3}`, ""},
	}
	var texts []string
	for _, r := range records {
		texts = append(texts, r.text)
	}

	k := &Knowledge{Kinds: true, Columns: []client.Column{{Key: "area", Kind: "number", Count: 100}, {Key: "rooms", Kind: "number", Count: 95}}}
	c, _, err := ForPrediction(topic(t, texts...), k, Choices{Type: "regression", Ignore: []string{"note"}})
	if err != nil {
		t.Fatal(err)
	}
	for i, r := range records {
		if err := c.CheckNames(c.First.At(i)); (err == nil) != (r.cause == "") || !strings.Contains(fmt.Sprint(err), r.cause) {
			t.Errorf("%s: got %v, want %q", r.text, err, r.cause)
		}
	}
}

func TestAYoungModelRequiresNoColumn(t *testing.T) {
	k := &Knowledge{Kinds: true, Columns: []client.Column{{Key: "area", Kind: "number", Count: 3}}}
	c, _, err := ForPrediction(topic(t, `{"size": 80}`), k, Choices{Type: "regression"})
	if err == nil {
		err = c.CheckNames(c.First.At(0))
	}
	if err != nil {
		t.Error(err)
	}
}

func TestRecordsWithACodeAsTargetAreRejected(t *testing.T) {
	for _, test := range []struct {
		target   string
		missing  []string
		rejected bool
	}{{"-999", nil, true}, {`"-9999"`, nil, true}, {"-998", nil, false}, {"-999", []string{"NA"}, false}} {
		rows := topic(t, `{"x": 1, "y": 2.5}`, `{"x": 2, "y": `+test.target+`}`)
		c, err := ForTraining(rows, &Knowledge{Kinds: true}, Choices{Label: "y", Server: "regression", Undeclared: true, Missing: test.missing})
		if err != nil {
			t.Fatal(err)
		}

		first, second := c.Convert(c.First.At(0)), c.Convert(c.First.At(1))
		if first.Err != nil || strings.Contains(fmt.Sprint(second.Err), "--missing=-999") != test.rejected {
			t.Errorf("%+v: got %v and %v", test, first.Err, second.Err)
		}
	}
}

func TestRecordsOnAnotherScaleAreRejected(t *testing.T) {
	for _, test := range []struct {
		values   string
		want     Choices
		rejected string
	}{
		{`950 "1.20K" 800`, Choices{}, `"1.20K"`},
		{`"1.20K" "950"`, Choices{}, `"1.20K"`},
		{`"1.2K" "3.4M"`, Choices{}, `"1.2K" "3.4M"`},
		{`"1.2K" "12K"`, Choices{}, ""},
		{`293 "295.5K"`, Choices{}, ""},
		{`950 "1.20K"`, Choices{Numbers: []string{"x"}}, ""},
		{`"950" "1.20K"`, Choices{Text: []string{"x"}}, ""},
	} {
		values := strings.Fields(test.values)
		var records []string
		for _, value := range values {
			records = append(records, `{"x": `+value+`, "y": 1}`)
		}
		test.want.Label, test.want.Server, test.want.Type, test.want.Undeclared = "y", "regression", "regression", true
		k := &Knowledge{Kinds: true, Columns: []client.Column{{Key: "x", Kind: "number", Count: 1}}}
		learning, err := ForTraining(topic(t, records...), k, test.want)
		if err != nil {
			t.Fatal(err)
		}
		answering, _, err := ForPrediction(topic(t, records...), k, test.want)
		if err != nil {
			t.Fatal(err)
		}

		for _, c := range []*Converter{learning, answering} {
			var rejected []string
			for i, value := range values {
				if x := c.Convert(c.First.At(i)); strings.Contains(fmt.Sprint(x.Err), "different scales") {
					rejected = append(rejected, value)
				}
			}
			if got := strings.Join(rejected, " "); got != test.rejected {
				t.Errorf("%s: rejected %s, want %s", test.values, got, test.rejected)
			}
		}
	}
}
