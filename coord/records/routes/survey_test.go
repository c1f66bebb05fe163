package routes

import (
	"context"
	"net"
	"reflect"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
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
		"its holder is silent": {found{a: silent, b: {serves: mail, needsHolder: true}, c: {serves: shop}}, known, errAlone},
		"its holder is down":   {found{b: {serves: mail, needsHolder: true}, c: {serves: shop}}, []model{{mail, ids(b)}, {shop, ids(c)}}, nil},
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

// Hundreds of TLS handshakes at once would all exceed the time limit, so that a survey learns nothing.
func TestSurveyOfManyServers(t *testing.T) {
	for _, servers := range []int{1, 30, 300, 3000} {
		synctest.Test(t, func(t *testing.T) {
			var dialing atomic.Int64
			refuse := func(ctx context.Context, _ string) (net.Conn, error) {
				dialing.Add(1)
				defer dialing.Add(-1)
				time.Sleep(time.Millisecond) // meanwhile, the other calls begin

				wait.Sleep(ctx, time.Duration(dialing.Load())*3*time.Millisecond) // a client dials three times
				return nil, syscall.ECONNREFUSED
			}
			pool := rpc.NewPool(rpc.PoolOptions{Client: rpc.ClientOptions{Dial: refuse}})
			defer pool.Close()

			m := model{Cluster: activity.Cluster{Type: "stat", Name: "m"}}
			for port := range servers {
				m.Servers = append(m.Servers, coord.Identity{Host: "127.0.0.1", Port: 1000 + port})
			}
			table := &Table{known: record{Models: []model{m}}}
			table.survey(t.Context(), pool)

			if silent, err := table.Nodes(t.Context(), coord.ActivesPath("stat", "m")); err != nil || len(silent) > 0 {
				t.Errorf("%d of %d ended servers keep their routes: %v", len(silent), servers, err)
			}
		})
	}
}

// flapping is a coordinator without a session, which reports a change of that ten times a second.
type flapping struct{ coord.Coordinator }

func (flapping) Session() coord.Session { return coord.Session{} }

func (flapping) SessionChanges(ctx context.Context) <-chan struct{} {
	changes := make(chan struct{}, 1)
	go func() {
		for wait.Sleep(ctx, 100*time.Millisecond) {
			wait.Wake(changes)
		}
	}()
	return changes
}

func TestChangesOfTheSessionCauseNoFurtherSurveys(t *testing.T) {
	for servers, want := range map[int]int64{3: 60, 300: 4} {
		synctest.Test(t, func(t *testing.T) {
			c := flapping{coordtest.NewFake().Open()}
			defer c.Close()
			pool := rpc.NewPool(rpc.PoolOptions{Client: rpc.ClientOptions{
				Dial: func(context.Context, string) (net.Conn, error) { return nil, syscall.EHOSTUNREACH },
			}})
			defer pool.Close()

			m := model{Cluster: activity.Cluster{Type: "stat", Name: "m"}}
			for port := range servers {
				m.Servers = append(m.Servers, coord.Identity{Host: "127.0.0.1", Port: 1000 + port})
			}
			table := &Table{Coordinator: c, known: record{Models: []model{m}}}
			results := map[*surveyed]bool{}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute-time.Millisecond)
			defer cancel()
			table.Run(ctx, pool, func([]activity.Cluster) { results[table.surveyed.Load()] = true })

			if surveys := int64(len(results)); surveys > want || surveys < want/2 {
				t.Errorf("%d servers are surveyed %d times a minute, want %d", servers, surveys, want)
			}
		})
	}
}
