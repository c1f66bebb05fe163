package cluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
)

// countingEngine is a type of server whose models show how often each call was counted.
type countingEngine struct {
	name, typ, config string
	prepare           func(harness.Client) // may be nil
	update            func(random *rand.Rand, id string) update
	counts            func(harness.Client) map[string]int // of a server
	divided           bool                                // each server has other counts
}

// update is a call that changes a model.
type update struct {
	method string
	args   goldentest.List
	// counted returns the names under which the call is counted. answer is nil if there was none;
	// then it returns all possible ones.
	counted func(answer goldentest.Value) []string
}

func countingEngines(t *testing.T, torture bool) []countingEngine {
	all := []countingEngine{countingBandit(true), countingBandit(false), countingWeight, countingClassifier, countingStat}
	if torture {
		for _, method := range []string{"adaptive", "cosine", "nn_euclid_lsh"} {
			all = append(all, countingLabels(t, method))
		}
	}
	return all
}

var (
	killedPlayers = []string{"ann", "bob", "cleo", "dave", "eve", "fay", "gus", "hal", "ida", "jim"}
	killedArms    = []string{"left", "middle", "right"}
)

func countingBandit(assumeUnrewarded bool) countingEngine {
	e := countingEngine{name: "bandit", typ: "bandit"}
	if assumeUnrewarded {
		e.name = "bandit unrewarded"
	}
	e.config = fmt.Sprintf(`{"method": "epsilon_greedy", "parameter": {"assume_unrewarded": %v, "epsilon": 0.5}}`, assumeUnrewarded)
	e.prepare = func(c harness.Client) {
		for _, arm := range killedArms {
			c.Do("register_arm", arm)
		}
	}
	trial := func(player, arm string) string { return "a trial of " + player + " with " + arm }
	reward := func(player, arm string) string { return "a reward of " + player + " with " + arm }
	e.update = func(random *rand.Rand, _ string) update {
		player, arm := killedPlayers[random.IntN(len(killedPlayers))], killedArms[random.IntN(len(killedArms))]
		if assumeUnrewarded && random.IntN(2) == 0 {
			return update{"select_arm", goldentest.List{player}, func(answer goldentest.Value) (names []string) {
				if arm, ok := answer.(string); ok {
					return []string{trial(player, arm)}
				}
				for _, arm := range killedArms {
					names = append(names, trial(player, arm))
				}
				return names
			}}
		}
		return update{"register_reward", goldentest.List{player, arm, 1.0}, func(goldentest.Value) []string {
			if assumeUnrewarded {
				return []string{reward(player, arm)}
			}
			return []string{reward(player, arm), trial(player, arm)}
		}}
	}
	e.counts = func(c harness.Client) map[string]int {
		all := map[string]int{}
		for _, player := range killedPlayers {
			for _, e := range c.Do("get_arm_info", player).(goldentest.Map) {
				arm, info := e.Key.(string), e.Value.(goldentest.List)
				all[trial(player, arm)] = int(info[0].(int64))
				all[reward(player, arm)] = int(info[1].(float64))
			}
		}
		return all
	}
	return e
}

// Each document has a word that no other one has, so the numbers of documents show which calls
// were counted.
var countingWeight = countingEngine{
	name: "weight", typ: "weight", config: `{"converter": ` + countedWords + `}`,
	update: func(_ *rand.Rand, id string) update {
		return update{"update", goldentest.List{harness.TextDatum("a " + id)}, func(goldentest.Value) []string {
			return []string{"documents", "a", id}
		}}
	},
	counts: func(c harness.Client) map[string]int {
		all := map[string]int{}
		addWords(all, c.Model()[0])
		return all
	},
}

var countingClassifier = countingEngine{
	name: "classifier", typ: "classifier", config: `{"method": "perceptron", "converter": ` + countedWords + `}`,
	update: func(random *rand.Rand, id string) update {
		var examples goldentest.List
		var names []string
		for i := range 1 + random.IntN(3) {
			label, word := fmt.Sprint("label", random.IntN(3)), fmt.Sprint(id, "e", i)
			examples = append(examples, goldentest.List{label, harness.TextDatum(label + " " + word)})
			names = append(names, "documents", "label "+label, label, word)
		}
		return update{"train", goldentest.List{examples}, func(goldentest.Value) []string { return names }}
	},
	counts: func(c harness.Client) map[string]int {
		all := map[string]int{}
		addLabels(all, c)
		addWords(all, c.Model()[1])
		return all
	},
}

func addLabels(all map[string]int, c harness.Client) {
	for _, e := range c.Do("get_labels").(goldentest.Map) {
		all["label "+e.Key.(string)] = int(e.Value.(int64))
	}
}

// countingLabels is a classifier with a documented configuration, which shows only the numbers of
// examples with each label.
func countingLabels(t *testing.T, config string) countingEngine {
	t.Helper()
	e := countingEngine{name: config, typ: "classifier", config: harness.ReadFile(t, "docs/examples/classifier/"+config+".json")}
	e.update = func(random *rand.Rand, id string) update {
		u := countingClassifier.update(random, id)
		names := slices.DeleteFunc(u.counted(nil), func(name string) bool { return !strings.HasPrefix(name, "label ") })
		u.counted = func(goldentest.Value) []string { return names }
		return u
	}
	e.counts = func(c harness.Client) map[string]int {
		all := map[string]int{}
		addLabels(all, c)
		return all
	}
	return e
}

const countedWords = `{"string_rules": [{"key": "*", "type": "space", "sample_weight": "tf", "global_weight": "idf"}]}`

// addWords adds the number of documents that a converter has counted, and of those with each word.
func addWords(all map[string]int, converter goldentest.Value) {
	for _, part := range converter.(goldentest.List)[1:] { // what this server has learned, and what all have
		all["documents"] += int(part.(goldentest.List)[0].(int64))
		for _, e := range part.(goldentest.List)[1].(goldentest.List)[0].(goldentest.Map) {
			word, _, _ := strings.Cut(strings.TrimPrefix(e.Key.(string), "text$"), "@")
			all[word] += int(e.Value.(float64))
		}
	}
}

// Each key has a single value, on the server that received it.
var countingStat = countingEngine{
	name: "stat", typ: "stat", config: `{"window_size": 1000000}`, divided: true,
	update: func(_ *rand.Rand, id string) update {
		return update{"push", goldentest.List{id, 1.0}, func(goldentest.Value) []string { return []string{id} }}
	},
	counts: func(c harness.Client) map[string]int {
		all := map[string]int{}
		for _, e := range c.Model()[2].(goldentest.Map) {
			all[e.Key.(string)] = int(e.Value.(goldentest.List)[0].(int64))
		}
		return all
	},
}
