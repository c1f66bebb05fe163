package estimator

import (
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

func TestMeanFactor(t *testing.T) {
	for _, test := range []struct {
		factors []string
		want    float64
		warning string
	}{
		{[]string{"2.5"}, 2.5, ""},
		{[]string{"2", "2.125"}, 2.0625, ""},
		{[]string{"3", "1"}, 2, "from 1 to 3"},
		{[]string{""}, 1, "too old"},
		{[]string{"2", ""}, 2, "too old"},
	} {
		status := map[string]map[string]string{}
		for i, x := range test.factors {
			status[strconv.Itoa(i)] = map[string]string{"probability_factor": x}
		}
		if got, warning := meanFactor(status); got != test.want || !strings.Contains(warning, test.warning) || (warning == "") != (test.warning == "") {
			t.Errorf("%q: %v, %q", test.factors, got, warning)
		}
	}
}

// Only a missing method and the refusal of edition 1 mean that a server has no columns.
func TestServerHasColumns(t *testing.T) {
	for _, x := range []struct {
		typ, config string
		want        bool
	}{
		{"classifier", `{"edition":2,"method":"adaptive"}`, true},
		{"regression", `{"edition":1,"method":"adaptive"}`, false},
		{"stat", `{"window_size":8}`, false},
	} {
		m, err := Open(x.typ, []byte(x.config), &examples.Knowledge{})
		if err != nil {
			t.Fatal(err)
		}
		if _, got, err := m.columns(t.Context()); got != x.want || err != nil {
			t.Errorf("%s: %t, %v", x.config, got, err)
		}
		m.Close()
		if _, _, err := m.columns(t.Context()); err == nil {
			t.Errorf("%s: no error from a closed model", x.config)
		}
	}
}
