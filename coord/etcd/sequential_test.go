package etcd

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord"
)

// unreliable is a KV whose first transaction with a condition returns an error
// although it is carried out: at once, or when the next one arrives.
type unreliable struct {
	clientv3.KV
	late    bool
	failed  bool
	pending clientv3.Txn
}

type unreliableTxn struct {
	clientv3.Txn
	kv          *unreliable
	conditional bool
}

func (kv *unreliable) Txn(ctx context.Context) clientv3.Txn {
	return &unreliableTxn{Txn: kv.KV.Txn(ctx), kv: kv}
}

func (t *unreliableTxn) If(cs ...clientv3.Cmp) clientv3.Txn {
	t.Txn, t.conditional = t.Txn.If(cs...), true
	return t
}

func (t *unreliableTxn) Then(ops ...clientv3.Op) clientv3.Txn {
	t.Txn = t.Txn.Then(ops...)
	return t
}

var errLost = errors.New("the answer was lost")

func (t *unreliableTxn) Else(ops ...clientv3.Op) clientv3.Txn {
	t.Txn = t.Txn.Else(ops...)
	return t
}

func (t *unreliableTxn) Commit() (*clientv3.TxnResponse, error) {
	if !t.conditional {
		return t.Txn.Commit()
	}
	if pending := t.kv.pending; pending != nil {
		t.kv.pending = nil
		if _, err := pending.Commit(); err != nil {
			return nil, err
		}
	}
	if t.kv.failed {
		return t.Txn.Commit()
	}
	t.kv.failed = true
	if t.kv.late {
		t.kv.pending = t.Txn
		return nil, errLost
	}
	_, err := t.Txn.Commit()
	return nil, errors.Join(err, errLost)
}

// TestSequentialAnswerLost: when the answer to an attempt is lost, there is no
// second node after another attempt, and none if the creation is given up. It
// would block a lock until the session ends.
func TestSequentialAnswerLost(t *testing.T) {
	m := startMember(t)
	c := open(t, 0, m.client)
	etcd := m.plain()
	lease, err := c.session.current()
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		name    string
		late    bool // the service carries out the attempt when the next call arrives
		discard bool
		want    []string
	}{
		{"repeated", false, false, []string{"wlock_0000000000"}},
		{"repeated late", true, false, []string{"wlock_0000000000"}},
		{"discarded", false, true, nil},
		{"discarded late", true, true, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := "/" + strings.ReplaceAll(test.name, " ", "")
			broken := &clientv3.Client{KV: &unreliable{KV: etcd.KV, late: test.late}}
			s := sequential{prefix: dir + "/wlock_", counter: sequenceKey(dir + "/wlock_"), lease: lease}
			if err := s.create(t.Context(), broken); !errors.Is(err, errLost) {
				t.Errorf("the first attempt: %v", err)
			}
			if test.discard {
				err = s.discard(t.Context(), broken, true)
			} else {
				err = s.create(t.Context(), broken)
			}
			if err != nil {
				t.Error(err)
			}
			if got, err := c.Children(t.Context(), dir); !slices.Equal(got, test.want) || err != nil {
				t.Errorf("nodes %q, %v; want %q", got, err, test.want)
			}
		})
	}
}

// TestSequentialDiscardedFirst: the service carries out an attempt after it was
// discarded.
func TestSequentialDiscardedFirst(t *testing.T) {
	m := startMember(t)
	c := open(t, 0, m.client)
	etcd := m.plain()
	lease, err := c.session.current()
	if err != nil {
		t.Fatal(err)
	}
	kv := &unreliable{KV: etcd.KV, late: true}
	s := sequential{prefix: "/lock/wlock_", counter: sequenceKey("/lock/wlock_"), lease: lease}
	if err := s.create(t.Context(), &clientv3.Client{KV: kv}); !errors.Is(err, errLost) {
		t.Errorf("the attempt: %v", err)
	}
	if err := s.discard(t.Context(), etcd, true); err != nil {
		t.Fatal(err)
	}
	if _, err := kv.pending.Commit(); err != nil {
		t.Fatal(err)
	}
	if got, err := c.Children(t.Context(), "/lock"); len(got) != 0 || err != nil {
		t.Errorf("nodes %q, %v", got, err)
	}
}

// The counter must outlast the children, or a new node of a lock would come before that of its holder.
func TestCounterIsDeletedWithEmptyDirectory(t *testing.T) {
	m := startMember(t)
	c := open(t, 0, m.client)
	child, err := c.createSequential(t.Context(), "/lock/wlock_", nil)
	if err != nil {
		t.Fatal(err)
	}

	for i, step := range []struct {
		path     string
		counters int64
	}{{"/lock", 1}, {child, 1}, {"/lock", 0}} {
		if err := c.Delete(t.Context(), step.path); err != nil {
			t.Fatal(err)
		}
		found, err := m.plain().Get(t.Context(), sequencePrefix, clientv3.WithPrefix())
		if err != nil {
			t.Fatal(err)
		}
		if found.Count != step.counters {
			t.Errorf("step %d leaves %d counters, want %d", i, found.Count, step.counters)
		}
	}
}

func TestCloseEndsWaitForSequentialNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Client{sequencing: make(chan struct{}, 1)}
		c.ctx, c.stop = context.WithCancel(t.Context())
		c.sequencing <- struct{}{} // as if another node were being created
		time.AfterFunc(time.Second, c.stop)

		if _, err := c.createSequential(t.Context(), "/lock/wlock_", nil); !errors.Is(err, coord.ErrClosed) {
			t.Errorf("got %v, want %v", err, coord.ErrClosed)
		}
	})
}
