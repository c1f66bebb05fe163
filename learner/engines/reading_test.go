package engines_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// estimates returns those of a new regression for some queries, after it has learned 300 examples: some singly,
// and the others in one call.
func estimates(t *testing.T, config string, example func(i int) client.Observation, queries ...client.Datum) []float64 {
	t.Helper()
	c, err := embedded.Open(embedded.Config{Type: "regression", Text: config})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var all []client.Observation
	for i := range 300 {
		all = append(all, example(i))
	}
	for _, call := range append(slices.Collect(slices.Chunk(all[:100], 1)), all[100:]) {
		if _, err := c.Regression("").Train(t.Context(), call...); err != nil {
			t.Fatal(err)
		}
	}
	got, err := c.Regression("").Estimate(t.Context(), queries...)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

const linearRegression = `"method": "AROW", "parameter": {"regularization_weight": 1.0, "sensitivity": 0.01}, "converter": "auto"`

func TestDatesThatShowTheirOrderAreTimes(t *testing.T) {
	saturday := time.Date(2022, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, config := range []string{`{"method": "adaptive"}`, `{"method": "adaptive", "columns": {"day": "time"}}`, `{` + linearRegression + `}`} {
		for _, layout := range []string{"2006/01/02", "02 Jan 2006", "January 2, 2006", "2006.01.02 15:04"} {
			day := func(i int) client.Datum { return client.Datum{"day": saturday.AddDate(0, 0, i).Format(layout)} }
			sales := func(i int) client.Observation { return client.Observation{Value: float64(max(2-i%7, 0)), Data: day(i)} }
			if got := estimates(t, config, sales, day(301), day(304)); got[0]-got[1] < 1.5 {
				t.Errorf("%s, %s: a Saturday and a Tuesday get %v, want 2 and 0", config, layout, got)
			}
			iso := client.Datum{"day": saturday.AddDate(0, 0, 301).Format(time.DateOnly)}
			if got := estimates(t, config, sales, day(301), iso); got[0] != got[1] {
				t.Errorf("%s, %s: a day and its form in ISO 8601 get %v", config, layout, got)
			}
		}
	}
}

func TestDatesStayStringsInAColumnOfStrings(t *testing.T) {
	values := []string{"never", "unknown", "soon", "2022/01/01"}
	for _, method := range []string{`"method": "adaptive"`, linearRegression} {
		example := func(i int) client.Observation {
			if i < 20 {
				i = 0 // The strings come first, as in a stored model.
			}
			return client.Observation{Value: float64(i % 4 / 3), Data: client.Datum{"day": values[i%4]}}
		}
		if got := estimates(t, `{`+method+`}`, example, client.Datum{"day": "2022/01/01"}, client.Datum{"day": "2022-01-01"}); got[0] < 0.9 || got[1] > 0.8 {
			t.Errorf("%s: the learned string and a time get %v", method, got)
		}
	}
}

func TestFullWidthNumbersInALargeCall(t *testing.T) {
	example := func(i int) client.Observation {
		var size any = i % 10
		if i >= 100 {
			size = string(rune('０' + i%10))
		}
		return client.Observation{Value: float64(i % 10), Data: client.Datum{"size": size, "shop": "north"}}
	}
	if got := estimates(t, `{"method": "adaptive"}`, example, client.Datum{"size": "７", "shop": "north"}); math.Abs(got[0]-7) > 0.5 {
		t.Errorf("got %v, want 7", got)
	}
}

func TestAbsentNumberOfASparseColumnIsZero(t *testing.T) {
	for _, method := range []string{`"method": "adaptive"`, linearRegression} {
		config := `{` + method + `, "columns": {"a": {"kind": "number", "sparse": true}, "b": {"kind": "number", "sparse": true}}}`
		sum := func(i int) client.Observation {
			return client.Observation{Value: float64(i%3 + i%5), Data: client.Datum{"a": i % 3, "b": i % 5}}
		}
		got := estimates(t, config, sum, client.Datum{"a": 2}, client.Datum{"a": 2, "b": 0}, client.Datum{}, client.Datum{"a": 0, "b": 0}, client.Datum{"c": 1})
		if got[0] != got[1] || got[2] != got[3] || math.Abs(got[0]-2) > 0.5 {
			t.Errorf("%s: got %v", method, got)
		}
		if got[4] == got[3] {
			t.Errorf("%s: a datum without a known key is taken for zeros", method)
		}
	}

	_, err := embedded.Open(embedded.Config{Type: "regression", Text: `{"method": "adaptive", "columns": {"a": {"kind": "text", "sparse": true}}}`})
	if !strings.Contains(fmt.Sprint(err), `cannot be "sparse"`) {
		t.Errorf("a sparse text has the error %v", err)
	}
}

// The order in which a large call is learned follows from its values.
func TestNotationOfDatesChangesNoAnswer(t *testing.T) {
	answer := func(layout string) float64 {
		day := func(i int) client.Datum {
			return client.Datum{"day": time.Date(2022, 1, 1+i, 0, 0, 0, 0, time.UTC).Format(layout)}
		}
		sales := func(i int) client.Observation { return client.Observation{Value: float64(i + i%7*i%11), Data: day(i)} }
		return estimates(t, `{"method": "adaptive"}`, sales, day(310))[0]
	}
	for _, layout := range []string{"2006/01/02", "02 Jan 2006"} {
		if got, want := answer(layout), answer(time.DateOnly); got != want {
			t.Errorf("%s: got %v, but %v with ISO 8601", layout, got, want)
		}
	}
}
