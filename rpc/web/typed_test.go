package web

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func TestTargetNumber(t *testing.T) {
	const (
		comma   = `{"kind": "number", "notation": "1.234,5"}`
		grouped = `{"kind": "number", "notation": "1,234.5"}`
		clock   = `{"kind": "number", "notation": "h:mm:ss"}`
		target  = `{"kind": "ignored", "target": true, "missing": ["-999"]}`
	)
	addr, _ := run(t, "regression", Options{Engines: service.EngineRules{ReadTarget: declared.ReadTarget}}, nil)
	for _, test := range []struct{ columns, text, want string }{
		{``, "1.250", `{"numbers":[1.25],"example":"1234.5"}`},
		{``, "650,5", `"numbers":[]`},
		{`"text",` + comma, "1.250", `{"numbers":[1250],"example":"1.234,5"}`},
		{comma, " 650,5 ", `"numbers":[650.5]`},
		{`{"kind": "ignored", "target": true, "notation": "1.234,5"}`, "1.250", `"numbers":[1250]`},
		{grouped, "1,250", `"numbers":[1250]`},
		{clock, "14:30", `"numbers":[]`},
		{comma + "," + grouped, "1.250", `"numbers":[1250,1.25]`},
		{comma + "," + grouped, "1250", `"numbers":[1250]`},
		{target, "-999", `"numbers":[]`},
		{``, "1e999", `"numbers":[]`},
		{`"no kind"`, "1", "bad_argument"},
	} {
		_, _, got := ask(t, addr, fmt.Sprintf(`POST /page/target {"columns": [%s], "text": %q}`, test.columns, test.text))
		if !strings.Contains(got, test.want) {
			t.Errorf("%q with the columns %s: %s, want %s", test.text, test.columns, got, test.want)
		}
	}
}
