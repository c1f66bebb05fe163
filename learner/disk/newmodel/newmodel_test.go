package newmodel

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

func TestConfig(t *testing.T) {
	const (
		adaptive = `{"method": "adaptive"}`
		original = `{"method": "PA", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`
		standard = `"num_rules": [{"key": "*", "type": "standard"}]`
	)
	for _, c := range []struct {
		typ, text, stored string
		edition           int64 // 0 for none
	}{
		{"classifier", adaptive, "", 3},
		{"classifier", adaptive, adaptive, 0},
		{"classifier", adaptive, `{"edition": 1, "method": "adaptive"}`, 0},
		{"classifier", `{"method": "adaptive", "evaluate": false}`, adaptive, 0},
		{"classifier", adaptive, `{"edition": 3, "method": "adaptive"}`, 3},
		{"classifier", adaptive, original, 3},
		{"classifier", `{"edition": 1, "method": "adaptive"}`, "", 1},
		{"classifier", original, "", 0},
		{"classifier", `{"method": "cosine", "converter": {}}`, "", 0},
		{"recommender", `{"method": "cosine", "converter": {}}`, "", 3},
		{"recommender", `{"method": "items"}`, "", 3},
		{"nearest_neighbor", `{"method": "euclid"}`, "", 3},
		{"anomaly", `{"method": "tails"}`, "", 3},
		{"burst", `{"method": "baseline"}`, "", 3},
		{"stat", `{"window_size": 9}`, "", 0},
		{"stat", `{"window_size": 9, "max_keys": 9}`, "", 3},
		{"weight", `{"converter": "auto"}`, "", 3},
		{"weight", `{"converter": {"auto": true}}`, "", 3},
		{"weight", `{"converter": {"unit_length": true}}`, "", 3},
		{"weight", `{"converter": {}, "columns": {"a": "text"}}`, "", 3},
		{"weight", `{"converter": {` + standard + `}}`, "", 3},
		{"weight", `{"converter": {"num_types": {"standard": {"method": "dynamic"}}, ` + standard + `}}`, "", 0},
	} {
		text := Config(c.typ, c.text, c.stored)
		cfg, err := config.Parse([]byte(text))
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		edition, named := cfg.Member("edition")
		if named && edition.Int != c.edition || !named && (c.edition != 0 || text != c.text) {
			t.Errorf("%s %s beside %s: got %s, want the edition %d", c.typ, c.text, c.stored, text, c.edition)
		}
	}
}

func TestLayoutIsKept(t *testing.T) {
	const want = "{\n  \"edition\": 3,\n  \"method\": \"tails\"\n}\n"
	if got := Config("anomaly", "{\n  \"method\": \"tails\"\n}\n", ""); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
