package learn

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
)

// A nightly job succeeds however little has arrived, and its model has each record once.
func TestFromContinuesAtThePositions(t *testing.T) {
	folder(t, nil)
	topic := kafkatest.Imitate(t).Topic(t, 2)
	command := topic.URL + " --label y --ignore note --since 2h --out night"
	topic.Write(t, `{"x": 1, "y": "a", "note": "first"}`, `{"x": 2, "y": "b"}`, `{"x": 1, "y": "a"}`)
	resultOf(t, "", strings.Fields(command)...)

	for i, night := range []struct {
		records []string
		options string
		learned int
	}{
		{nil, "", 3},
		{[]string{`{"x": 2, "y": "b"}`}, "--test 20%", 3},
		{nil, "", 4},
		{[]string{`{"x": 1}`, "not JSON"}, "", 4},
		{[]string{`{"x": 2, "y": "b"}`, `{"x": 2, "y": "b"}`}, "", 6},
	} {
		topic.Write(t, night.records...)
		if code, _, stderr := execute("", strings.Fields(command+" --from night.jubatus "+night.options)...); code != 0 {
			t.Fatalf("night %d: %s", i, stderr)
		}

		labels, err := openClassifier(t, "night.jubatus").GetLabels(t.Context())
		if err != nil || int(labels["a"]+labels["b"]) != night.learned {
			t.Fatalf("after night %d, the labels are %v, %v; want %d records", i, labels, err, night.learned)
		}
	}
}
