package learner_test

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// A server starts with a dictionary that it does not have, as stored models require, but warns.
func TestOtherMeCabDictionary(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	s := serve(t, "classifier", `{"method": "PA", "parameter": {}, "converter": {
		"string_types": {"words": {"method": "dynamic", "path": "libmecab_splitter.so", "function": "create", "arg": "-d unidic"}},
		"string_rules": [{"key": "*", "type": "words", "sample_weight": "bin", "global_weight": "bin"}]}}`, t.TempDir(), begin)
	s.stop(t)
	if !strings.Contains(s.log.String(), "built-in IPA dictionary") {
		t.Errorf("no warning:\n%s", &s.log)
	}
}
