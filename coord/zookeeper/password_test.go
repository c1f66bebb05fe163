package zookeeper_test

import (
	"errors"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/jubatus/jubatus-go/coord"
)

// changesPassword follows the steps in docs/zookeeper.md.
func changesPassword(t *testing.T, addr string) {
	const root, next = "/rotated", "another password"
	config := login(addr)
	before := openWith(t, config)
	config.Password = next
	after := openWith(t, config)
	write := func(c coord.Coordinator, path string, want error) {
		t.Helper()
		if _, err := c.Set(t.Context(), root+path, nil); !errors.Is(err, want) {
			t.Fatalf("write %s: got %v, want %v", path, err, want)
		}
	}
	create := func(c coord.Coordinator, path string) {
		t.Helper()
		if err := coord.CreateDirs(t.Context(), c, root, root+path); err != nil {
			t.Fatal(err)
		}
	}

	create(before, "/old")
	write(after, "/old", zk.ErrNoAuth)

	// While the processes restart, each can change the nodes that the others create.
	admit(t, addr, root, password, next)
	create(before, "/old/lock")
	create(after, "/new")
	write(after, "/old/lock", nil)
	write(before, "/new", nil)

	admit(t, addr, root, next)
	for _, path := range []string{"/old", "/old/lock", "/new"} {
		write(after, path, nil)
		write(before, path, zk.ErrNoAuth)
	}
}

// admit does what "addauth" for each password, and "setAcl -R ROOT auth::cdrwa", do in a new session of zkCli.sh.
func admit(t *testing.T, addr, root string, passwords ...string) {
	t.Helper()
	conn := rawClient(t, addr)
	for _, p := range passwords {
		if err := conn.AddAuth("digest", []byte("app:"+p)); err != nil {
			t.Fatal(err)
		}
	}

	for queue := []string{root}; len(queue) > 0; queue = queue[1:] {
		if _, err := conn.SetACL(queue[0], zk.AuthACL(zk.PermAll), -1); err != nil {
			t.Fatal(err)
		}
		children, _, err := conn.Children(queue[0])
		if err != nil {
			t.Fatal(err)
		}
		for _, child := range children {
			queue = append(queue, queue[0]+"/"+child)
		}
	}
}
