package coord_test

import (
	"context"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

// newService returns a coordination service in memory with the directories of the
// cluster "tutorial" of classifiers.
func newService(ctx context.Context) *coordtest.Fake {
	service := coordtest.NewFake()
	c := service.Open()
	defer c.Close()
	if err := coord.Prepare(ctx, c, "classifier", "tutorial"); err != nil {
		panic(err)
	}
	return service
}

// A server registers with its cluster.
func ExamplePresence() {
	ctx := context.Background()
	c := newService(ctx).Open() // programs use etcd.Open or zookeeper.Open
	defer c.Close()

	presence := coord.NewPresence(c, quiet)
	defer presence.Close(ctx)
	self := coord.Identity{Host: "10.0.0.1", Port: 9199}
	err := presence.Add(ctx, coord.NodePath("classifier", "tutorial", self), nil)
	fmt.Println("registered:", err)

	servers, err := coord.FetchNodes(ctx, c, coord.NodesPath("classifier", "tutorial"))
	fmt.Println(servers, err)
	// Output:
	// registered: <nil>
	// [10.0.0.1_9199] <nil>
}

// A proxy watches which servers are active.
func ExampleView() {
	ctx := context.Background()
	c := newService(ctx).Open()
	defer c.Close()

	view := coord.NewView(c, quiet)
	defer view.Close()
	actives := func() []coord.Identity {
		servers, err := view.Nodes(ctx, coord.ActivesPath("classifier", "tutorial"))
		if err != nil {
			fmt.Println(err)
		}
		return servers
	}
	fmt.Println(actives()) // reads the directory, and watches it from now on

	presence := coord.NewPresence(c, quiet)
	defer presence.Close(ctx)
	server := coord.Identity{Host: "10.0.0.1", Port: 9199}
	presence.Keep(coord.ActivePath("classifier", "tutorial", server), nil)
	for len(actives()) == 0 { // from memory
		time.Sleep(time.Millisecond)
	}
	fmt.Println(actives())
	// Output:
	// []
	// [10.0.0.1_9199]
}

// Two servers want to be the master of a MIX.
func ExampleLock() {
	ctx := context.Background()
	service := newService(ctx)
	dir := coord.MasterLockPath("classifier", "tutorial")
	a, b := service.Open(), service.Open()
	defer a.Close()
	defer b.Close()
	if err := coord.CreateDirs(ctx, a, dir); err != nil {
		fmt.Println(err)
		return
	}

	first, second := coord.NewLock(a, dir), coord.NewLock(b, dir)
	fmt.Println(first.TryLock(ctx))
	fmt.Println(second.TryLock(ctx))
	if err := first.Unlock(ctx); err != nil {
		fmt.Println(err)
	}
	fmt.Println(second.Lock(ctx, time.Second)) // waits for up to a second
	// Output:
	// true <nil>
	// false <nil>
	// true <nil>
}
