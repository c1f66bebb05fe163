package fv_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// What a converter remembers about the keys of earlier data changes no feature.
func TestRepeatedKeysInEdition2(t *testing.T) {
	rules, err := config.Parse([]byte(`{"num_rules":[{"key":"*","type":"num"}],"string_rules":[
		{"key":"a","type":"str","sample_weight":"bin","global_weight":"bin"},{"key":"b","type":"space","sample_weight":"tf","global_weight":"bin"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	second, err := fv.Build(rules, "", fv.Options{Edition: edition.Second})
	if err != nil {
		t.Fatal(err)
	}
	first, err := fv.New(rules, "", false)
	if err != nil {
		t.Fatal(err)
	}
	r, strings, nums := rand.New(rand.NewPCG(1, 2)), []string{"a", "b", "c"}, []string{"x", "y", "z"}
	for i := range 1000 {
		if keys := [][]string{strings, nums}[r.IntN(2)]; r.IntN(8) == 0 {
			r.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
		}
		var d datum.Datum
		for j := range 2 {
			d.AddString(strings[j], fmt.Sprint("word ", r.IntN(3)))
			d.AddNum(nums[j], float64(r.IntN(4)))
		}
		learn(t, second, &d)
		sameFeatures(t, fmt.Sprint("datum ", i), features(t, second, &d), features(t, first, &d))
	}
}
