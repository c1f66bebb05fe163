package model

import (
	"fmt"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
)

// From edition 2 on, the keys of stat move between servers like the rows of other engines.
func TestStatIsScaledFromEdition2On(t *testing.T) {
	t.Parallel()
	nettest.Simulate(t, func(t *testing.T) {
		e := ledgertest.Engines[slices.IndexFunc(ledgertest.Engines, func(e ledgertest.Engine) bool { return e.Type == "stat" })]
		s := &schedule{world: newWorld(t), engine: e}
		for range 3 {
			s.addHost()
		}
		s.says("", "create", "copy", "--type", "stat", "--servers", "1", "--config", s.file(e.Config))
		s.refuses("do not move between servers in edition 1", "scale", "copy", "2")

		s.says("", "create", "main", "--type", "stat", "--servers", "1")
		l := &ledgertest.Ledger{Engine: e}
		for i, servers := range []int{3, 1, 2} {
			s.update(l, 10)
			s.says("answers", "scale", "main", fmt.Sprint(servers))
			s.has(l, 10*(i+1))
		}
	})
}
