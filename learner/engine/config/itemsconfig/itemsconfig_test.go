package itemsconfig

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

func TestComparingWithAConfigurationWithoutParameters(t *testing.T) {
	const lru = `"unlearner": "lru", "unlearner_parameter": `
	parse := func(text string) *config.Value {
		v, err := config.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return v
	}

	for _, c := range []struct {
		method, parameter string
		sameModel, agree  bool
	}{
		{"items", lru + `{"max_size": 2123456789}`, true, true},
		{"items", `"repeats": true`, true, false},
		{"items", `"repeats": 1`, false, false},
		{"items", lru + `{"max_size": 2147483647}`, false, false},
		{"items", lru + `{"max_size": 2123456789, "sticky_pattern": "a*"}`, false, false},
		{"cosine", lru + `{"max_size": 2123456789}`, false, false},
	} {
		plain := parse(`{"method": "` + c.method + `"}`)
		other := parse(`{"method": "` + c.method + `", "parameter": {` + c.parameter + `}}`)
		sameModel, agree := config.Equal(plain, Without(other)), Agree(plain, other)
		if sameModel != c.sameModel || agree != c.agree {
			t.Errorf("%+v: got %t and %t", c, sameModel, agree)
		}
	}
}
