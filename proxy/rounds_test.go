package proxy

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// An update of a row is executed once by two servers, which are its present owners unless one of these cannot execute it.
func TestUpdateReachesBothOwnersOnce(t *testing.T) {
	for name, test := range map[string]struct {
		arrange      func(*testRing)
		want, events string
	}{
		"nothing changes":       {func(*testRing) {}, succeeds, "clear_row0 clear_row1"},
		"an owner has resigned": {func(x *testRing) { x.publish(x.first.Resign(x.member(0)), 0, 1, 2) }, succeeds, "clear_row1 clear_row2"},
		"one owner has the next manifest": {
			func(x *testRing) { x.publish(x.first.Renew(), 1) },
			succeeds, "clear_row0 clear_row1",
		},
		"a former owner has executed it": {
			func(x *testRing) { x.publish(x.first.Resign(x.member(0)), 1, 2) },
			succeeds, "clear_row0 clear_row1 clear_row2",
		},
		"a connection is lost": {
			func(x *testRing) { x.fail("clear_row0", 1, errLost) },
			succeeds, "clear_row0 clear_row1 clear_row2 missed_updates0",
		},
		"another model has an owner's address": {
			func(x *testRing) { x.fail("clear_row0", always, outcome.Misrouted) },
			succeeds, "clear_row1 clear_row2",
		},
		"an owner has withdrawn": {
			func(x *testRing) { x.backend(0).withdrawn.Store(true) },
			succeeds, "clear_row1 clear_row2",
		},
		"a server has the addresses of both owners": {
			func(x *testRing) {
				moved := x.first.Admit(manifest.Server{Identity: x.servers[1].id, ID: x.member(0), Disk: true}, nil)
				x.learn().adoptPlacement(nil, moved.Placement())
			},
			succeeds, "clear_row1",
		},
		"an owner withdraws after it has executed it": {
			func(x *testRing) {
				x.fail("clear_row1", always, outcome.Misrouted)
				x.at("clear_row2", func() { x.backend(0).withdrawn.Store(true) })
			},
			succeeds, "clear_row0 clear_row2",
		},
		"a hung owner withdraws": {
			func(x *testRing) {
				x.Cleanup(x.servers[0].accept.freeze())
				report := health.Report{Server: x.servers[0].id, Type: x.typ, Withdrawn: "a fault"}
				time.AfterFunc(time.Second, func() { x.p.setFaultyServers(health.Reports{report}) })
			},
			succeeds, "clear_row1 clear_row2",
		},
		"an inactive owner answers": {func(x *testRing) { x.activate(1, 2) }, succeeds, "clear_row0 clear_row1"},
		"an inactive owner hangs": {
			func(x *testRing) {
				x.activate(1, 2)
				x.Cleanup(x.servers[0].accept.freeze())
			},
			succeeds, "clear_row1 clear_row2",
		},
		"an owner's model is being replaced": {
			func(x *testRing) { x.fail("clear_row0", 3, outcome.Replacing) },
			succeeds, "clear_row0 clear_row1",
		},
		"all servers are starting": {
			func(x *testRing) { x.failAll("clear_row", 3, outcome.NotReady) },
			succeeds, "clear_row0 clear_row1",
		},
		"no server becomes ready": {func(x *testRing) { x.failAll("clear_row", always, outcome.NotReady) }, isRefused, ""},
		"no server runs":          {func(x *testRing) { x.kill(0, 1, 2) }, isRefused, ""},
		"the only copy is in doubt": {
			func(x *testRing) {
				x.fail("clear_row0", 1, errLost)
				x.failAll("clear_row", always, outcome.NotReady)
			},
			isUnsure, "clear_row0",
		},
	} {
		onRing(t, name, "recommender", 2, func(x *testRing) {
			x.learn()
			test.arrange(x)
			x.expectCall("clear_row", test.want, test.events)
		})
	}
}

// A proxy that does not know the manifest gets it from a server that refuses a call, and then routes by it.
func TestProxyLearnsTheManifest(t *testing.T) {
	onRing(t, "an owner has resigned", "recommender", 2, func(x *testRing) {
		x.publish(x.first.Resign(x.member(0)), 0, 1, 2)
		x.expectCall("clear_row", succeeds, "clear_row1 clear_row2")
	})

	onRing(t, "the first question fails", "recommender", 2, func(x *testRing) {
		x.failAll(manifest.GetMethod, 1, outcome.NotReady)
		x.expectCall("clear_row", succeeds, "clear_row0 clear_row1")
	})
}

// If a cluster has no manifest after all, an update continues by the ring of addresses, and no server executes it twice.
func TestUpdateWithoutAManifest(t *testing.T) {
	for name, test := range map[string]struct {
		second       error // the next result of server 1, after its refusal as outdated
		want, events string
	}{
		"the refuser executes it": {nil, succeeds, "clear_row0 clear_row1"},
		"it loses its connection": {errLost, isUnsure, "clear_row0 clear_row1"},
	} {
		onRing(t, name, "recommender", 2, func(x *testRing) {
			x.learn()
			x.publish(manifest.Manifest{Legacy: true}, 0, 1, 2)
			x.fail("clear_row1", 1, manifest.ErrOutdated)
			x.fail("clear_row1", 1, test.second)
			x.expectCall("clear_row", test.want, test.events)
		})
	}
}

// A read is answered only by a present owner that knows of all updates which it has missed.
func TestReadComesFromACurrentOwner(t *testing.T) {
	missed := func(x *testRing) {
		x.backend(0).missedUpdates.Add(1)
		x.fail("decode_row1", always, outcome.NotReady)
	}
	for name, test := range map[string]struct {
		arrange func(*testRing)
		from    []byte // the servers whose answer is valid
		reports int
	}{
		"a former owner answers, too": {func(x *testRing) { x.publish(x.first.Resign(x.member(0)), 1, 2) }, []byte{1, 2}, 0},
		"an owner is starting":        {func(x *testRing) { x.fail("decode_row0", always, outcome.NotReady) }, []byte{1}, 0},
		"an owner has missed updates": {missed, []byte{0}, 1},
		"it refuses the report": {
			func(x *testRing) {
				x.backend(0).missedUpdates.Add(1)
				x.fail(manifest.MissedMethod+"0", always, outcome.NotReady)
				x.fail("decode_row1", 1, outcome.NotReady)
			},
			[]byte{1}, 0,
		},
		"one hangs, and the other is starting": {
			func(x *testRing) {
				x.Cleanup(x.servers[0].accept.freeze())
				x.fail("decode_row1", 3, outcome.NotReady)
			},
			[]byte{1}, 0,
		},
		"one is down, and the other is starting": {
			func(x *testRing) {
				x.kill(0)
				x.fail("decode_row1", 3, outcome.NotReady)
			},
			[]byte{1}, 0,
		},
	} {
		onRing(t, name, "recommender", 2, func(x *testRing) {
			x.learn()
			test.arrange(x)

			got, err := x.call("decode_row")
			if err != nil || !slices.Contains(test.from, got[0]) {
				x.Errorf("the answer is from the server %v: %v", got, err)
			}

			x.mu.Lock()
			defer x.mu.Unlock()
			if n := strings.Count(strings.Join(x.events, " "), manifest.MissedMethod); n != test.reports {
				x.Errorf("the servers have executed %v", x.events)
			}
		})
	}
}

// A read fails if its owners hang or have withdrawn, and goes neither to these nor to the third server.
func TestReadWithoutAnOwner(t *testing.T) {
	for name, arrange := range map[string]func(*testRing, int){
		"both hang":           func(x *testRing, i int) { x.Cleanup(x.servers[i].accept.freeze()) },
		"both have withdrawn": func(x *testRing, i int) { x.backend(i).withdrawn.Store(true) },
	} {
		onRing(t, name, "recommender", 2, func(x *testRing) {
			x.learn()
			arrange(x, 0)
			arrange(x, 1)

			if got, err := x.call("decode_row"); err == nil {
				x.Errorf("the server %v answers", got)
			}
			x.expect("")
		})
	}
}

// An owner that has not answered an update in time counts as having missed it.
func TestSilentOwnerIsBehind(t *testing.T) {
	onRing(t, "one of two", "recommender", 2, func(x *testRing) {
		x.learn()
		x.Cleanup(x.servers[0].accept.freeze())
		x.expectCall("clear_row", isUnsure, "clear_row1")

		if !x.backend(0).hasUnreportedMissedUpdates() || x.backend(1).hasUnreportedMissedUpdates() {
			x.Errorf("the owners are behind: %t and %t", x.backend(0).hasUnreportedMissedUpdates(), x.backend(1).hasUnreportedMissedUpdates())
		}
	})
}

// Unlike an update, a read of stat is repeated as often as its owner loses the connection.
func TestReadOfAValueIsRepeated(t *testing.T) {
	onRing(t, "twice", "stat", 1, func(x *testRing) {
		x.learn()
		x.fail("sum0", 2, errLost)
		x.expectCall("sum", succeeds, "sum0 sum0 sum0")
	})
}

// A value of stat goes to its only owner, at most once, however long that takes.
func TestValueStaysWithItsOwner(t *testing.T) {
	for name, test := range map[string]struct {
		arrange      func(*testRing)
		want, events string
	}{
		"it answers":             {func(*testRing) {}, succeeds, "push0"},
		"it is starting":         {func(x *testRing) { x.fail("push0", 3, outcome.NotReady) }, succeeds, "push0"},
		"it is down":             {func(x *testRing) { x.kill(0) }, isRefused, ""},
		"the connection is lost": {func(x *testRing) { x.fail("push0", 1, errLost) }, isUnsure, "push0"},
		"it serves another model for a moment": {
			func(x *testRing) { x.fail("push0", 1, outcome.Misrouted) },
			succeeds, "push0",
		},
		"it has another address": {
			func(x *testRing) {
				moved := x.first.Admit(manifest.Server{Identity: x.servers[2].id, ID: x.member(0), Disk: true}, nil)
				moved.Revision++
				x.publish(moved, 1, 2)
				x.activate(1, 2)
				x.kill(0)
			},
			succeeds, "push2",
		},
	} {
		onRing(t, name, "stat", 1, func(x *testRing) {
			x.learn()
			test.arrange(x)
			x.expectCall("push", test.want, test.events)
		})
	}
}

// A commit goes to one server, and to the next only if the first has certainly not executed it.
func TestCommitIsExecutedOnce(t *testing.T) {
	for name, test := range map[string]struct {
		arrange      func(*testRing)
		want, events string
	}{
		"the first server answers": {func(*testRing) {}, succeeds, "set_label0"},
		"it has a later manifest": {
			func(x *testRing) { x.publish(x.first.Begin(manifest.Epoch{}, true, nil, time.Now()), 0) },
			succeeds, "set_label0",
		},
		"it is leaving": {
			func(x *testRing) {
				x.activate(0, 1)
				x.fail("set_label0", always, outcome.Leaving)
			},
			succeeds, "set_label1",
		},
		"its connection is lost": {func(x *testRing) { x.fail("set_label0", 1, errLost) }, isUnsure, "set_label0"},
		"all refuse it":          {func(x *testRing) { x.failAll("set_label", 1, outcome.Leaving) }, isRefused, ""},
		"it returns while the next one executes it": {
			func(x *testRing) {
				x.activate(0, 1)
				x.backend(0).withdrawn.Store(true)
				x.at("set_label1", func() { x.backend(0).withdrawn.Store(false) })
			},
			succeeds, "set_label1",
		},
		"none is active": {func(x *testRing) { x.activate() }, isRefused, ""},
	} {
		onRing(t, name, "classifier", 0, func(x *testRing) {
			x.learn()
			x.activate(0, 1, 2)
			test.arrange(x)
			x.expectCall("set_label", test.want, test.events)
		})
	}
}

// While a model is being replaced, an update waits for its server until shortly before the timeout. A query takes another one.
func TestCallsDuringAReplacement(t *testing.T) {
	for name, test := range map[string]struct {
		refusals     int
		want, events string
	}{
		"it ends in time":   {3, succeeds, "push0"},
		"it takes too long": {always, isRefused, ""},
	} {
		onRing(t, name, "stat", 0, func(x *testRing) {
			x.publish(manifest.Manifest{Legacy: true}, 0, 1, 2)
			x.fail("push0", test.refusals, outcome.Replacing)
			x.expectCall("push", test.want, test.events)
		})
	}

	onRing(t, "a query", "classifier", 0, func(x *testRing) {
		x.activate(0, 1)
		x.fail("get_labels0", always, outcome.Replacing)
		x.backend(1).flight.load.Add(1) // so that the proxy prefers server 0
		x.expectCall("get_labels", succeeds, "get_labels1")
	})
}
