package fv_test

import (
	"fmt"
	"log"

	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// A datum becomes a feature vector. Keys show which rule made a feature, and from
// which value.
func ExampleConverter() {
	block, err := config.Parse([]byte(`{
		"string_rules": [{"key": "text", "type": "space", "sample_weight": "tf", "global_weight": "bin"}],
		"num_rules": [{"key": "*", "type": "num"}]
	}`))
	if err != nil {
		log.Fatal(err)
	}
	converter, err := fv.New(block, ".converter", false)
	if err != nil {
		log.Fatal(err)
	}

	var d datum.Datum
	d.AddString("text", "to be or not to be")
	d.AddNum("age", 25)
	var v fv.Vector
	if err := converter.ConvertSorted(&d, &v); err != nil {
		log.Fatal(err)
	}
	for i := range v.Len() {
		fmt.Printf("%s %g\n", v.Key(i), v.Value(i))
	}
	// Output:
	// age@num 25
	// text$be@space#tf/bin 2
	// text$not@space#tf/bin 1
	// text$or@space#tf/bin 1
	// text$to@space#tf/bin 2
}
