package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/learner/backup"
)

func TestPlanMigration(t *testing.T) {
	to := destination{
		record:   wanted.Record{Models: map[string]wanted.Model{"mail@2": {ID: "1", Type: "classifier", Servers: 12}}},
		machines: []wanted.Machine{{Name: "m"}},
		configs:  []coord.StoredConfig{{Type: "stat", Name: "own"}},
	}
	for _, test := range []struct {
		servers map[string]int
		force   bool
		want    string // the plan, or a part of the error
	}{
		{map[string]int{"stat/a": 3, "graph/a": 0, "graph/b": 0}, false, "map[a:3] [] [graph/b] [graph/a] <nil>"},
		{map[string]int{"stat/a": 9, "stat/b": 1}, false, "map[a:3 b:1] [] [] [] <nil>"},
		{map[string]int{"stat/a": 1, "stat/b": 1, "stat/c": 1, "stat/d": 1, "stat/e": 1}, false, "room for 4 servers"},
		{map[string]int{"classifier/mail": 1}, false, "--force"},
		{map[string]int{"classifier/mail": 1}, true, "map[] [classifier/mail] [] [] <nil>"},
		{map[string]int{"stat/mail": 1}, true, "name of another model"},
		{map[string]int{"stat/own": 1}, true, "name of another model"},
		{map[string]int{"graph/a": 1, "stat/a": 1}, false, "jubatus cluster extract old.tar stat/a"},
		{map[string]int{"stat/a b": 1}, false, "extract old.tar 'stat/a b'"},
		{map[string]int{"classifier/mail@2": 1}, true, "cannot keep its name"},
	} {
		deployments := map[backup.Cluster]backup.Deployment{}
		for name, n := range test.servers {
			typ, name, _ := strings.Cut(name, "/")
			deployments[backup.Cluster{Type: typ, Name: name}] = backup.Deployment{Servers: n}
		}
		plan, err := planMigration(deployments, to, "old.tar", test.force)
		created := map[string]int{}
		for name, m := range plan.create {
			created[name] = m.Servers
		}
		if got := fmt.Sprint(created, plan.replace, plan.configure, plan.skip, err); !strings.Contains(got, test.want) {
			t.Errorf("%v: %s, want %s", test.servers, got, test.want)
		}
	}
}
