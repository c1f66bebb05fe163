package learner_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines"
)

// A converter that makes no features gets a warning, and is refused from edition 3 on.
func TestRulelessConverter(t *testing.T) {
	for converter, ruleless := range map[string]bool{
		`{}`:                                 true,
		`{"hash_max_size":100}`:              true,
		`{"string_rules":[],"num_rules":[]}`: true,
		`"auto"`:                             false,
		`{"auto":true}`:                      false,
		`{"hash_max_size":100,"num_rules":[{"key":"*","type":"num"}]}`: false,
	} {
		for e := 1; e <= 3; e++ {
			text := fmt.Sprintf(`{"edition":%d,"method":"PA","parameter":{},"converter":%s}`, e, converter)
			if ruleless && e == 3 {
				parsed, _ := config.Parse([]byte(text))
				factory, _ := engines.Lookup("classifier")
				if _, err := factory(parsed, engine.Env{}); err == nil || !strings.Contains(config.Diagnostic(err), `use "converter": "auto"`) {
					t.Errorf("%s: %v", text, err)
				}
				continue
			}
			s := serve(t, "classifier", text, t.TempDir(), begin)
			s.stop(t)
			if strings.Contains(s.log.String(), "the converter has no rule") != ruleless {
				t.Errorf("%s logs:\n%s", text, &s.log)
			}
		}
	}
}
