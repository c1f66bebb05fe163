package sim

import (
	"math"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
)

func init() {
	recommender, weight := engineOf("recommender"), engineOf("weight")
	recommender.variant, recommender.configs = "starter", starters("recommender", recommender.configs[0])
	weight.variant, weight.configs = "starter", starters("weight", `{"edition":2,`+counting+`}`)
	weight.unmixed, weight.read = false, countColumns
	classifier, regression := engineOf("classifier"), engineOf("regression")
	classifier.variant, classifier.configs = "starter", starters("classifier", classifier.configs[0])
	regression.variant, regression.read = "starter", countColumns
	regression.configs = starters("regression", `{"edition":2,"method":"adaptive"}`)
	neighbors := engineOf("nearest_neighbor")
	neighbors.variant, neighbors.configs = "starter", starters("nearest_neighbor", `{"edition":3,"method":"cosine"}`)
	neighbors.routed = true
	neighbors.deletion = by(mixed, "clear_row", just)
	engines = append(engines, classifier, regression, recommender, neighbors, weight, limited(), engine{
		typ: "bandit", variant: "starter", configs: starters("bandit", `{"edition":2,"method":"adaptive",`+converter+`}`),
		updates: []kind{
			tryArm("train", func(id string) []any { return []any{[]any{[]any{id, 1.0, numbers("x")}}} }),
			tryArm("register_reward", func(id string) []any { return []any{"player of " + id, id, 1.0} }),
		},
		read: countRewards,
	})
}

// tryArm returns an update that registers an arm, and then rewards it with 1 by a method.
func tryArm(method string, args func(id string) []any) kind {
	return kind{mixed, func(c client, id string) error {
		if _, err := c.call(c.addr, "register_arm", id); err != nil {
			return err
		}
		_, err := c.call(c.addr, method, args(id)...)
		return err
	}}
}

// countRewards returns the sum of each arm's rewards.
func countRewards(c client, _ []string) (map[string]int64, error) {
	result, err := c.get("get_arms")
	counts := map[string]int64{}
	arms, _ := result.(goldentest.Map)
	for _, arm := range arms {
		if sum := arm.Value.(goldentest.List)[1].(float64); sum != 0 {
			counts[arm.Key.(string)] = int64(math.Round(sum))
		}
	}
	return counts, err
}

// countColumns returns how many data each column has.
func countColumns(c client, _ []string) (map[string]int64, error) {
	result, err := c.get("get_columns")
	counts := map[string]int64{}
	columns, _ := result.(goldentest.List)
	for _, column := range columns {
		fields := column.(goldentest.List)
		counts[fields[0].(string)] = fields[3].(int64)
	}
	return counts, err
}
