package durable

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

func TestBanditKeepsModel(t *testing.T) {
	bandit := func(parameter string) string { return `{"method": "epsilon_greedy", "parameter": {` + parameter + `}}` }
	for parameter, want := range map[string]bool{
		`"assume_unrewarded": false, "epsilon": 0.2, "seed": 7`: true,
		`"assume_unrewarded": true, "epsilon": 0.1`:             false,
	} {
		after, err := config.Parse([]byte(bandit(parameter)))
		if err != nil || Keeps("bandit", bandit(`"assume_unrewarded": false, "epsilon": 0.1`), after) != want {
			t.Errorf("%s: want %t, error %v", parameter, want, err)
		}
	}
}
