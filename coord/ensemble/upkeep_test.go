package ensemble

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// Clients write more than the quota of an ensemble: first to one key, and then to
// many.
func TestQuota(t *testing.T) {
	need.CI(t)
	t.Parallel()
	m := newMachines(t, 3)
	m.quota, m.calm = 8<<20, 2*time.Second
	m.startAll()
	c := m.client()
	create(t, c, "/session", coord.Ephemeral)
	session := c.Session().ID

	// An earlier version of this program has stopped all writes.
	raw, err := clientv3.New(clientv3.Config{Endpoints: []string{m.slots[0].Addr()}, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	if status, err := raw.Status(soon(t), m.slots[0].Addr()); err != nil || status.DbSizeQuota != m.quota {
		t.Errorf("the status is %v, %v; want the quota %d", status, err, m.quota)
	}
	alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 1, Alarm: pb.AlarmType_NOSPACE}
	if _, err := pb.NewMaintenanceClient(raw.ActiveConnection()).Alarm(soon(t), alarm); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the end of the alarm", func() bool {
		_, err := c.Create(soon(t), "/alarm", nil, coord.Persistent)
		return err == nil
	})

	large := bytes.Repeat([]byte("x"), 256<<10)
	create(t, c, "/one", coord.Persistent)
	for i := range 40 {
		if _, err := c.Set(soon(t), "/one", large); err != nil {
			t.Fatalf("write %d to the same key: %v", i, err)
		}
	}

	var created []string
	for {
		path, err := c.Create(soon(t), fmt.Sprintf("/many%d", len(created)), large, coord.Persistent)
		if err != nil {
			if !strings.Contains(err.Error(), "the cluster's coordination is full") {
				t.Fatal(err)
			}
			break
		}
		created = append(created, path)
		if len(created) > 40 {
			t.Fatal("there is no limit")
		}
	}
	if n, err := c.Get(soon(t), "/one"); err != nil || !bytes.Equal(n.Data, large) {
		t.Errorf("reading with a full quota: %d bytes, %v", len(n.Data), err)
	}
	if err := c.CheckSession(soon(t)); err != nil || c.Session().ID != session {
		t.Errorf("the session with a full quota: %v", err)
	}
	create(t, c, "/lock", coord.Ephemeral)

	for _, path := range created {
		if err := c.Delete(soon(t), path); err != nil {
			t.Fatal(err)
		}
	}
	took := poll.Until(t, "writes again", func() bool {
		_, err := c.Set(soon(t), "/one", large)
		return err == nil
	})
	t.Logf("accepted writes %v after the last key was deleted", took)

	took = poll.Until(t, "smaller databases", func() bool {
		for _, a := range Look(t.Context(), nil, m.slots).Answers {
			if a.Member == nil || a.Member.Size > m.quota/2 {
				return false
			}
		}
		return true
	})
	t.Logf("all members have defragmented their databases after %v", took)
}
