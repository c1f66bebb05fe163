package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// succeeds returns a function that fails the test if a call does.
func succeeds(t *testing.T) func(any, error) {
	return func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
}

// A restart makes etcd forget its tokens.
func TestPassword(t *testing.T) {
	need.Long(t)
	t.Parallel()
	m, ok := startMember(t), succeeds(t)
	ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
	defer cancel()
	admin := m.plain()
	for _, user := range []string{"root", "jubatus"} {
		ok(admin.RoleAdd(ctx, user))
		ok(admin.UserAdd(ctx, user, "secret"))
		ok(admin.UserGrantRole(ctx, user, user))
	}
	for _, prefix := range Prefixes() {
		ok(admin.RoleGrantPermission(ctx, "jubatus", prefix, clientv3.GetPrefixRangeEnd(prefix), clientv3.PermissionType(clientv3.PermReadWrite)))
	}
	ok(admin.AuthEnable(ctx))
	config := Config{Endpoints: []string{m.client}, Logger: quiet()}
	for user, want := range map[string]string{"": "JUBATUS_ETCD_USER", "root": "log in as root"} {
		config.User, config.Password = user, "wrong"
		c, err := Open(ctx, config)
		if err == nil {
			_, err = c.Get(ctx, "/jubatus/x")
			c.Close()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("user %q: %v", user, err)
		}
	}

	config.User, config.Password = "jubatus", "secret"
	c, err := Open(ctx, config)
	ok(c, err)
	defer c.Close()
	ok(nil, coord.CreateDirs(ctx, c, "/jubatus", "/jubatus/dir"))
	watch := c.Watch(ctx, "/jubatus/dir")
	m.stop()
	m.start()
	for i := range 5 {
		time.Sleep(100 * time.Millisecond)
		for len(watch) > 0 {
			<-watch
		}
		ok(c.Create(ctx, fmt.Sprint("/jubatus/dir/", i), []byte("x"), coord.Persistent))
		select {
		case <-watch:
		case <-ctx.Done():
			t.Fatal("the watch is silent")
		}
	}
	ok(nil, c.CheckSession(ctx))
}

func TestCompact(t *testing.T) {
	t.Parallel()
	m, ok := startMember(t), succeeds(t)
	c, plain := open(t, 0, m.client), m.plain()
	for _, test := range []struct {
		key       string
		compacted bool
	}{{"/jubatus/x", true}, {"/other", false}, {MembersKey, false}} {
		first, err := plain.Put(t.Context(), test.key, "")
		ok(first, err)
		ok(plain.Put(t.Context(), test.key, ""))
		ok(nil, c.compact(first.Header.Revision+1))
		_, err = plain.Get(t.Context(), test.key, clientv3.WithRev(first.Header.Revision))
		if errors.Is(err, rpctypes.ErrCompacted) != test.compacted {
			t.Errorf("an old revision with the key %s: %v", test.key, err)
		}
		ok(plain.Delete(t.Context(), test.key))
	}
}

// changing is a clientv3.KV that adds a key after each read.
type changing struct {
	clientv3.KV
	added *int
}

func (c changing) Get(ctx context.Context, key string, options ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	resp, err := c.KV.Get(ctx, key, options...)
	*c.added++
	if err == nil {
		_, err = c.Put(ctx, fmt.Sprint("/dir/z", *c.added), "")
	}
	return resp, err
}

func TestPagesHaveOneRevision(t *testing.T) {
	t.Parallel()
	plain, ok := startMember(t).plain(), succeeds(t)
	const children = pageSize + 100
	for i := 0; i < children; i += 100 {
		var puts []clientv3.Op
		for j := range 100 {
			puts = append(puts, clientv3.OpPut(fmt.Sprint("/dir/", i+j), ""))
		}
		ok(plain.Txn(t.Context()).Then(puts...).Commit())
	}
	plain.KV = changing{plain.KV, new(int)}
	nodes := map[string]coord.Node{}
	if err := list(t.Context(), plain, "/dir", nodes, nil); err != nil || len(nodes) != children {
		t.Errorf("%d of %d children, %v", len(nodes), children, err)
	}
}

func TestHistory(t *testing.T) {
	restores := 0
	h := history{restored: func() { restores++ }}
	h.expect(true)(10 * maxAdvance)
	slow, other := h.expect(true), h.expect(true)
	for _, step := range []struct {
		answered func(int64)
		revision int64
		restores int
	}{
		{h.expect(true), 10*maxAdvance + 5, 0},
		{slow, 10*maxAdvance + 1, 0}, // which was sent earlier
		{h.expect(false), 7, 0},      // a member that lags
		{h.expect(true), 7, 1},
		{other, 7, 1},
	} {
		step.answered(step.revision)
		if restores != step.restores {
			t.Fatalf("%d restores after the revision %d", restores, step.revision)
		}
	}
	h.expect(false)(8 + maxAdvance)
	if restores != 2 {
		t.Error("a restore that has increased the revision is not noticed")
	}
}
