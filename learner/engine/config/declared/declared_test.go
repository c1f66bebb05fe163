package declared

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

func TestReadAndWrite(t *testing.T) {
	for member, problem := range map[string]string{
		`"a<b": "text"`: "",
		`"a": {"kind": "text", "ngrams": true, "guessed": true}`:                                   "",
		`"a": {"kind": "category", "ngrams": true}`:                                                `cannot have "ngrams"`,
		`"card": {"kind": "category", "history": true}`:                                            "",
		`"card": {"kind": "number", "history": true}`:                                              `cannot have a "history"`,
		`"price": {"kind": "number", "notation": "1.234,5", "unit": "€", "missing": ["-999","x"]}`: "",
		`"region": {"kind": "category", "missing": []}`:                                            "",
		`"y": {"kind": "ignored", "target": true}`:                                                 "",
		`"y": {"kind": "number", "target": true}`:                                                  `its kind must be "ignored"`,
		`"a": {"kind": "text", "unit": "kg"}`:                                                      "cannot have a unit",
		`"a": {"kind": "number", "missing": [-999]}`:                                               "array of up to 100 strings",
		`"a": {"kind": "number", "missing": "x"}`:                                                  "array of up to 100 strings",
		`"at": {"kind": "time", "zone": "America/New_York"}`:                                       "",
		`"at": {"kind": "time", "zone": "+09:00", "guessed": true}`:                                "",
		`"at": {"kind": "time", "zone": "Local"}`:                                                  "unknown zone",
		`"at": {"kind": "number", "zone": "UTC"}`:                                                  "cannot have a zone",
	} {
		cfg, err := config.Parse([]byte(`{"columns": {` + member + `}}`))
		if err != nil {
			t.Fatal(err)
		}
		switch all, err := All(cfg); {
		case problem == "" && (err != nil || all[0].String() != member):
			t.Errorf("%s is read as %v, %v", member, all, err)
		case problem != "" && (err == nil || !strings.Contains(config.Diagnostic(err), problem)):
			t.Errorf("%s: %v, want %s", member, err, problem)
		}
	}
}

func TestWithoutZones(t *testing.T) {
	const text = `{"columns": {"a": {"kind": "time", "zone": "UTC", "guessed": true}, "zone": "text", "b": {"zone":"-05:00", "kind": "time"}}}`
	const want = `{"columns": {"a": {"kind": "time", "guessed": true}, "zone": "text", "b": {"kind": "time"}}}`
	if got := WithoutZones(text); got != want {
		t.Errorf("got %s", got)
	}
}
