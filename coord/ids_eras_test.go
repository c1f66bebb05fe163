package coord_test

import (
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

// idSite is a cluster that remembers all its ids.
type idSite struct {
	*testing.T
	service *coordtest.Fake
	admin   coord.Coordinator
	issued  map[uint64]bool
}

func onIDSite(t *testing.T, test func(*idSite)) {
	synctest.Test(t, func(t *testing.T) {
		f, c := cluster(t)
		x := &idSite{t, f, c, map[uint64]bool{}}
		x.must(coord.CreateIDGenerator(t.Context(), c, "classifier", "c"))
		test(x)
	})
}

func (x *idSite) must(err error) {
	x.Helper()
	if err != nil {
		x.Fatal(err)
	}
}

func (x *idSite) server(wary bool) *coord.IDs {
	ids := coord.FollowIDs(open(x.T, x.service), "classifier", "c", wary)
	x.Cleanup(ids.Close)
	synctest.Wait()
	return ids
}

// issue gets five ids from each server in turn, and returns the last.
func (x *idSite) issue(floor uint64, servers ...*coord.IDs) (id uint64) {
	x.Helper()
	for _, ids := range servers {
		for range 5 {
			var err error
			if id, err = ids.Next(x.Context(), floor); err != nil || id < floor || x.issued[id] {
				x.Fatalf("got the id %d, error %v, after %v", id, err, x.issued)
			}
			x.issued[id] = true
		}
		synctest.Wait()
	}
	return id
}

func (x *idSite) deleteGenerator() {
	x.must(x.admin.Delete(x.Context(), coord.IDGeneratorPath("classifier", "c")))
}

func TestIDsCountWhileNothingIsLost(t *testing.T) {
	onIDSite(t, func(x *idSite) {
		a, b := x.server(true), x.server(true)
		x.issue(0, a, b)
		if last := x.issue(11, a); last != 15 {
			x.Errorf("the last id is %d", last)
		}
		if _, stored := exists(x.T, x.admin, coord.IDEraPath("classifier", "c")); stored {
			x.Error("the first era is stored")
		}
	})
}

// The first ids after each loss come from a server that has had none.
func TestIDsAfterTheServiceGoesBack(t *testing.T) {
	onIDSite(t, func(x *idSite) {
		a := x.server(true)
		x.issue(0, a)
		restore := x.service.Snapshot(func(string, *coord.Node) {})
		for range 3 {
			idle := x.server(true)
			x.issue(0, a)
			restore()
			x.issue(0, idle, x.server(true), a)
		}
	})
}

func TestIDsAfterTheGeneratorIsDeleted(t *testing.T) {
	onIDSite(t, func(x *idSite) {
		a, idle := x.server(false), x.server(false)
		x.issue(0, a)
		x.deleteGenerator()
		x.issue(0, idle, a)

		// A starting server creates the generator again.
		x.deleteGenerator()
		x.must(coord.CreateIDGenerator(x.Context(), x.admin, "classifier", "c"))
		x.issue(0, a, idle)
	})
}

// One server's floor also moves the ids of the others, which may have stored none.
func TestIDsPassAFloor(t *testing.T) {
	onIDSite(t, func(x *idSite) {
		a, b := x.server(false), x.server(false)
		x.issue(1<<32+1, a)
		if last := x.issue(0, b); last>>32 != 2 {
			x.Errorf("the other server's id is %#x", last)
		}
	})
}
