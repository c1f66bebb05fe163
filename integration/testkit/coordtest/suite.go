package coordtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// Backend is a running coordination service and its Coordinator.
type Backend interface {
	// Open returns a new client with a session of its own. The caller closes it.
	Open(t testing.TB, sessionTimeout time.Duration) coord.Coordinator
	// OpenAtFollower is like Open, but connects to a follower. After cutOff, that member still answers, but has no leader.
	OpenAtFollower(t testing.TB, sessionTimeout time.Duration) (c coord.Coordinator, cutOff func())
	// Expire makes the service end a client's session. It returns when the
	// session's nodes are deleted, which may be before the client has noticed.
	Expire(t testing.TB, c coord.Coordinator)
	// Interrupt stops the service.
	Interrupt(t testing.TB)
	// Resume restarts the service with its previous data.
	Resume(t testing.TB)
	// Snapshot copies the service's data, for which it may interrupt the service. restore starts
	// the service again with that copy.
	Snapshot(t testing.TB) (restore func())
}

// limit is how long the suite waits for anything. The session timeouts of a
// Backend should be a few seconds at most.
const limit = poll.Limit

// Session timeouts. Only tests that wait for the end of a session have a short one.
const (
	expiring = 3 * time.Second
	lasting  = 30 * time.Second
)

var quiet = slog.New(slog.NewTextHandler(io.Discard, nil))

// slow has the tests that take seconds with a real service, most of them because they restart it.
var slow = []string{"ReplaceInterrupted", "ThousandChildren", "LockAtCutOffMember", "Interruption", "Restored", "Emptied"}

// Run runs the conformance suite. It calls open for each of its tests, which run
// one after another. Each test uses directories of its own, so that open may
// return the same Backend every time.
func Run(t *testing.T, open func(t *testing.T) Backend) {
	tests := []struct {
		name           string
		run            func(t *testing.T, e *env)
		sessionTimeout time.Duration
	}{
		{"Nodes", testNodes, lasting},
		{"Versions", testVersions, lasting},
		{"Replace", testReplace, lasting},
		{"ReplaceRace", testReplaceRace, lasting},
		{"ReplaceInterrupted", testReplaceInterrupted, lasting},
		{"Delete", testDelete, lasting},
		{"Children", testChildren, lasting},
		{"List", testList, lasting},
		{"Snapshot", testSnapshot, lasting},
		{"ThousandChildren", testThousandChildren, lasting},
		{"LargeValue", testLargeValue, lasting},
		{"Ephemeral", testEphemeral, lasting},
		{"EphemeralRace", testEphemeralRace, lasting},
		{"Sequential", testSequential, lasting},
		{"Order", testOrder, lasting},
		{"Context", testContext, lasting},
		{"Close", testClose, lasting},
		{"WatchNode", testWatchNode, lasting},
		{"WatchChildren", testWatchChildren, expiring},
		{"WatchMany", testWatchMany, lasting},
		{"WatchEnds", testWatchEnds, lasting},
		{"WriteLock", testWriteLock, lasting},
		{"ReadLock", testReadLock, lasting},
		{"LockContention", testLockContention, lasting},
		{"LockEndsWithSession", testLockEndsWithSession, expiring},
		{"LockAtCutOffMember", testLockAtCutOffMember, expiring},
		{"LockQueue", testLockQueue, lasting},
		{"LockQueueReaders", testLockQueueReaders, lasting},
		{"LockQueueGaps", testLockQueueGaps, lasting},
		{"LockQueueExpiry", testLockQueueExpiry, expiring},
		{"Expiry", testExpiry, expiring},
		{"RegistrationAfterExpiry", testRegistrationAfterExpiry, expiring},
		{"DeletionOfOwnNode", testDeletionOfOwnNode, lasting},
		{"TakeOver", testTakeOver, expiring},
		{"Membership", testMembership, lasting},
		{"ConfigStore", testConfigStore, lasting},
		{"ClusterID", testClusterID, lasting},
		{"IDs", testIDs, lasting},
		{"Interruption", testInterruption, expiring},
		{"Restored", testRestored, expiring},
		{"Emptied", testEmptied, expiring},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if slices.Contains(slow, test.name) {
				need.Extra(t)
			}
			test.run(t, newEnv(t, open(t), test.sessionTimeout))
		})
	}
}

// env is the environment of one test of the suite.
type env struct {
	Backend
	t    *testing.T
	root string // a directory for this test
	name string // a cluster for this test

	sessionTimeout time.Duration
}

var unique atomic.Int64

func newEnv(t *testing.T, b Backend, sessionTimeout time.Duration) *env {
	name := fmt.Sprintf("suite%d_%d", time.Now().UnixNano(), unique.Add(1))
	return &env{Backend: b, t: t, name: name, root: "/" + name, sessionTimeout: sessionTimeout}
}

// client returns a client that is closed when the test ends, and creates the
// test's directory.
func (e *env) client() coord.Coordinator {
	e.t.Helper()
	c := e.Open(e.t, e.sessionTimeout)
	e.t.Cleanup(func() {
		if err := c.Close(); err != nil {
			e.t.Errorf("Close: %v", err)
		}
	})
	e.mkdir(c, e.root)
	return c
}

// ctx returns a context for calls that should return soon.
func (e *env) ctx() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	e.t.Cleanup(cancel)
	return ctx
}

func (e *env) path(name string) string { return e.root + "/" + name }

func (e *env) mkdir(c coord.Coordinator, paths ...string) {
	e.t.Helper()
	e.check(coord.CreateDirs(e.ctx(), c, paths...))
}

func (e *env) check(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

func (e *env) is(err, target error, what string) {
	e.t.Helper()
	if !errors.Is(err, target) {
		e.t.Errorf("%s: error %v, want %v", what, err, target)
	}
}

// create creates a node, which must not exist, and returns its path.
func (e *env) create(c coord.Coordinator, path, data string, kind coord.Kind) string {
	e.t.Helper()
	made, err := c.Create(e.ctx(), path, []byte(data), kind)
	e.check(err)
	if kind != coord.Sequential && made != path {
		e.t.Fatalf("Create(%s) = %s", path, made)
	}
	if kind == coord.Sequential && (!strings.HasPrefix(made, path) || len(made) != len(path)+10) {
		e.t.Fatalf("Create(%s) = %s, want ten digits more", path, made)
	}
	return made
}

// children returns the names of a node's children.
func (e *env) children(c coord.Coordinator, path string) []string {
	e.t.Helper()
	names, err := c.Children(e.ctx(), path)
	e.check(err)
	return names
}

// exists reports whether a node exists.
func (e *env) exists(c coord.Coordinator, path string) bool {
	e.t.Helper()
	_, err := c.Get(e.ctx(), path)
	if err != nil && !errors.Is(err, coord.ErrNoNode) {
		e.t.Fatal(err)
	}
	return err == nil
}

// notified waits until ok returns true, and only calls it after notifications.
func (e *env) notified(watch <-chan struct{}, what string, ok func() bool) {
	e.t.Helper()
	deadline := time.After(limit)
	for {
		select {
		case <-watch:
			if ok() {
				return
			}
		case <-deadline:
			e.t.Fatalf("no notification within %v: %s", limit, what)
		}
	}
}
