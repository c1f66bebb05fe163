package model

import (
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
)

// A model's ports alternate with promotions, so its servers meet the files of earlier saves under their own names.
func TestLoadAfterPromotions(t *testing.T) {
	promoteNew := func(s *schedule) {
		s.says("deleted", "try", "main", "--stop")
		s.challenge()
		s.says("answers for main now", "promote", "main", "--yes")
	}

	for name, replace := range map[string]func(*schedule){
		"the next challenger": promoteNew,
		"back":                func(s *schedule) { s.says("answers for main now", "promote", "main", "--yes") },
		"a rollback to another configuration": func(s *schedule) {
			promoteNew(s)
			s.says("deleted", "try", "main", "--stop")
			other := s.file(`{"method": "PA", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`)
			s.says("new configuration", "update", "main", "--config", other, "--yes")
			s.says("is back", "rollback", "main", "--to", fmt.Sprint(s.versions()[0].Number), "--yes")
		},
	} {
		t.Run(name, func(t *testing.T) {
			withModel(t, "classifier", nil, func(s *schedule, l *ledgertest.Ledger) {
				rpc := func(method string) {
					_, err := s.call("main")(method, "nightly")
					s.check(err)
				}
				s.update(l, 2)
				rpc("save")
				s.challenge()
				s.says("answers for main now", "promote", "main", "--yes")

				s.update(l, 2)
				time.Sleep(time.Second)
				rpc("save")
				replace(s)

				rpc("load")
				s.has(l, l.Len())
			})
		})
	}
}
