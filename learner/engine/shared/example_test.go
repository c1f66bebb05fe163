package shared_test

import (
	"fmt"
	"log"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Two servers count visits and share them by a MIX.
func ExampleTable() {
	visits := shared.Kind[uint64]{
		Merge:  func(earlier, later uint64) uint64 { return earlier + later },
		Append: mpack.AppendUint,
		Read:   (*mpack.Decoder).Uint64,
	}
	a, b := shared.New(visits), shared.New(visits)
	*a.Own(a.Row([]byte("Tokyo"))) += 2
	*b.Own(b.Row([]byte("Tokyo"))) += 3

	nodes := []*shared.Table[uint64]{a, b}
	fold := shared.NewFold(visits)
	for _, node := range nodes {
		diff := mpack.NewReader(node.Diff(nil))
		if err := fold.Add(&diff); err != nil {
			log.Fatal(err)
		}
	}
	for _, node := range nodes {
		result := mpack.NewReader(fold.Append(nil))
		if _, err := node.Put(&result); err != nil {
			log.Fatal(err)
		}
		fmt.Println(node.Value(node.Find([]byte("Tokyo"))))
	}
	// Output:
	// 5 true
	// 5 true
}
