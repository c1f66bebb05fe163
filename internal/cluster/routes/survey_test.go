package routes

import (
	"reflect"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
)

func TestDecide(t *testing.T) {
	mail, shop, rows := activity.Cluster{Type: "stat", Name: "mail"}, activity.Cluster{Type: "stat", Name: "shop"}, activity.Cluster{Type: "graph", Name: "rows"}
	a, b, c := coord.Identity{Host: "a", Port: 1}, coord.Identity{Host: "b", Port: 1}, coord.Identity{Host: "c", Port: 1}
	ids := func(all ...coord.Identity) []coord.Identity { return all }
	known := []model{{mail, ids(a, b)}, {shop, ids(c)}}
	type found = map[coord.Identity]finding
	silent := finding{silent: true}
	for name, test := range map[string]struct {
		found   found
		routes  []model
		unready error
	}{
		"all answer":           {found{a: {serves: mail}, b: {serves: mail}, c: {serves: shop}}, known, nil},
		"one is silent":        {found{a: silent, b: {serves: mail}, c: {serves: shop}}, known, nil},
		"a model is down":      {found{a: {serves: mail}}, []model{{mail, ids(a)}, {shop, nil}}, nil},
		"a model is cut off":   {found{a: {serves: mail}, c: silent}, []model{{mail, ids(a)}, {shop, ids(c)}}, errCutOff},
		"all are cut off":      {found{a: silent, b: silent, c: silent}, known, errNoServers},
		"addresses are reused": {found{a: {serves: shop}, c: {serves: rows}}, []model{{mail, nil}, {shop, ids(a)}, {rows, ids(c)}}, nil},
	} {
		if routes, unready := decide(known, test.found, nil); !reflect.DeepEqual(routes, test.routes) || unready != test.unready {
			t.Errorf("%s: got %v and %v, want %v and %v", name, routes, unready, test.routes, test.unready)
		}
	}
	challenged := wanted.Names{{Type: "stat", Name: "mail", Current: "mail", Challenger: "shop"}}
	if _, unready := decide(known, found{a: {serves: mail}, c: silent}, challenged); unready != nil {
		t.Errorf("with a challenger that is cut off: %v", unready)
	}
}

func TestSurveyPause(t *testing.T) {
	for servers, want := range map[int]time.Duration{0: time.Second, 20: time.Second, 300: 15 * time.Second} {
		if got := surveyPause([]model{{Servers: make([]coord.Identity, servers)}}); got != want {
			t.Errorf("%d servers: %v, want %v", servers, got, want)
		}
	}
}
