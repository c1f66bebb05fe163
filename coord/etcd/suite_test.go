package etcd

import (
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/goleak"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

func TestMain(m *testing.M) {
	need.Waiting()
	code := m.Run()
	if code == 0 {
		if err := goleak.Find(); err != nil {
			fmt.Println(err)
			code = 1
		}
	}
	os.Exit(code)
}

// TestSuite runs what every backend must do.
func TestSuite(t *testing.T) {
	need.Long(t)
	t.Parallel()
	m := startMember(t)
	coordtest.Run(t, func(*testing.T) coordtest.Backend { return backend{m} })
}

type backend struct{ m *member }

func (b backend) Open(t testing.TB, sessionTimeout time.Duration) coord.Coordinator {
	c, err := Open(t.Context(), Config{
		Endpoints: []string{b.m.client}, SessionTimeout: sessionTimeout, Logger: quiet(),
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// OpenAtFollower starts a member of its own, which loses its majority when it gets a peer that never starts.
func (backend) OpenAtFollower(t testing.TB, sessionTimeout time.Duration) (coord.Coordinator, func()) {
	m := startMember(t)
	return backend{m}.Open(t, sessionTimeout), func() {
		if _, err := m.plain().MemberAdd(t.Context(), []string{"http://" + porttest.Addr(t)}); err != nil {
			t.Fatal(err)
		}
	}
}

func (b backend) Expire(t testing.TB, c coord.Coordinator) {
	lease, err := strconv.ParseInt(c.Session().ID, 16, 64)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := b.m.plain().Revoke(t.Context(), clientv3.LeaseID(lease)); err != nil {
		t.Fatal(err)
	}
}

func (b backend) Interrupt(testing.TB) { b.m.stop() }

func (b backend) Resume(testing.TB) { b.m.start() }

func (b backend) Snapshot(t testing.TB) (restore func()) {
	b.m.stop()
	saved := b.m.t.TempDir()
	if err := os.CopyFS(saved, os.DirFS(b.m.dir)); err != nil {
		t.Fatal(err)
	}
	b.m.start()
	return func() {
		b.m.stop()
		b.m.dir = saved
		b.m.start()
	}
}
