package mix

import (
	"errors"
	"testing"

	"github.com/jubatus/jubatus-go/rpc"
)

func TestConnectionsAreKeptUntilACallFails(t *testing.T) {
	c := reusablePool{newPool: newTestPool}
	expectClosed := func(what string, pool *rpc.Pool) {
		t.Helper()
		if _, err := pool.Client("127.0.0.1:1", 0); !errors.Is(err, rpc.ErrClosed) {
			t.Errorf("%s is open: %v", what, err)
		}
	}

	first := c.acquire()
	c.release(first, true)
	if c.acquire() != first {
		t.Error("the pool is not reused")
	}
	c.release(first, false)
	expectClosed("the pool of a failed call", first)

	unused, used := c.acquire(), c.acquire()
	c.release(unused, true)
	c.close()
	c.release(used, true)
	expectClosed("the unused pool", unused)
	expectClosed("the pool that was in use", used)
}
