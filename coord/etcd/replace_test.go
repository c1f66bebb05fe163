package etcd

import (
	"context"
	"errors"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord"
)

// TestReplaceAnswerLost: when the answer to an attempt is lost, the next one does
// not replace the data again, and does not report it as another client's.
func TestReplaceAnswerLost(t *testing.T) {
	m := startMember(t)
	c := open(t, 0, m.client)
	etcd := m.plain()
	set := func(path string) error { _, err := c.Set(t.Context(), path, []byte("other")); return err }
	remove := func(path string) error { return c.Delete(t.Context(), path) }
	for name, test := range map[string]struct {
		late bool                    // the service carries out the attempt when the next one arrives
		then func(path string) error // after the attempt
	}{
		"carried out":             {},
		"carried out and changed": {then: set},
		"carried out and deleted": {then: remove},
		"late":                    {late: true},
		"changed first":           {late: true, then: set},
	} {
		t.Run(name, func(t *testing.T) {
			path := "/" + name
			if _, err := c.Create(t.Context(), path, []byte("old"), coord.Persistent); err != nil {
				t.Fatal(err)
			}
			broken := &clientv3.Client{KV: &unreliable{KV: etcd.KV, late: test.late}}
			r := replacement{path: path, data: "new"}
			if err := r.try(t.Context(), broken, false); !errors.Is(err, errLost) {
				t.Errorf("the first attempt: %v", err)
			}
			if test.then != nil {
				if err := test.then(path); err != nil {
					t.Fatal(err)
				}
			}
			if err := r.try(t.Context(), broken, true); !errors.Is(err, coord.ErrUncertain) {
				t.Errorf("the second attempt: %v", err)
			}
		})
	}
}

// TestReplaceOnce: the service carries out an attempt after the next one has
// succeeded.
func TestReplaceOnce(t *testing.T) {
	m := startMember(t)
	c := open(t, 0, m.client)
	etcd := m.plain()
	if _, err := c.Create(t.Context(), "/n", nil, coord.Persistent); err != nil {
		t.Fatal(err)
	}
	kv := &unreliable{KV: etcd.KV, late: true}
	r := replacement{path: "/n", data: "new"}
	if err := r.try(t.Context(), &clientv3.Client{KV: kv}, false); !errors.Is(err, errLost) {
		t.Errorf("the first attempt: %v", err)
	}
	if err := r.try(t.Context(), etcd, true); err != nil {
		t.Errorf("the second attempt: %v", err)
	}
	if _, err := kv.pending.Commit(); err != nil {
		t.Fatal(err)
	}
	if n, err := c.Get(t.Context(), "/n"); n.Version != 1 || string(n.Data) != "new" || err != nil {
		t.Errorf("node %+v, %v", n, err)
	}
}

// TestReplaceNotSent: an attempt that has only failed to read the node leaves no
// doubt.
func TestReplaceNotSent(t *testing.T) {
	m := startMember(t)
	c := open(t, 0, m.client)
	if _, err := c.Create(t.Context(), "/n", nil, coord.Persistent); err != nil {
		t.Fatal(err)
	}
	r := replacement{path: "/n", version: 1}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := r.try(ctx, m.plain(), false); err == nil {
		t.Error("the first attempt worked")
	}
	if err := r.try(t.Context(), m.plain(), true); !errors.Is(err, coord.ErrChanged) {
		t.Errorf("the second attempt: %v", err)
	}
}

// TestLateWriteUndoesNothing: a member with a hung disk forwards an attempt long
// after the client has repeated it elsewhere, and has written the node again.
func TestLateWriteUndoesNothing(t *testing.T) {
	m := startMember(t)
	c := open(t, 0, m.client)
	ctx := t.Context()
	create := func(path, data string) error {
		_, err := c.Create(ctx, path, []byte(data), coord.Persistent)
		return err
	}
	set := func(path, data string) error { _, err := c.Set(ctx, path, []byte(data)); return err }

	for path, test := range map[string]struct {
		attempt func(etcd *clientv3.Client, path string) error
		then    func(path string) error
	}{
		"/set": {
			func(etcd *clientv3.Client, path string) error {
				_, _, err := setUnchanged(ctx, etcd, path, "old")
				return err
			},
			func(path string) error { return errors.Join(set(path, "old"), set(path, "new")) },
		},
		"/delete": {
			func(etcd *clientv3.Client, path string) error { _, err := deleteUnchanged(ctx, etcd, path); return err },
			func(path string) error { return errors.Join(c.Delete(ctx, path), create(path, "new")) },
		},
	} {
		if err := create(path, "first"); err != nil {
			t.Fatal(err)
		}
		kv := &unreliable{KV: m.plain().KV, late: true}
		if err := test.attempt(&clientv3.Client{KV: kv}, path); !errors.Is(err, errLost) {
			t.Fatalf("%s: the first attempt: %v", path, err)
		}
		if err := test.then(path); err != nil {
			t.Fatal(err)
		}

		if _, err := kv.pending.Commit(); err != nil {
			t.Fatal(err)
		}
		if n, err := c.Get(ctx, path); string(n.Data) != "new" || err != nil {
			t.Errorf("%s: node %+v, %v", path, n, err)
		}
	}
}

func TestLateCreateBringsNothingBack(t *testing.T) {
	m := startMember(t)
	c, other := open(t, 0, m.client), open(t, 0, m.client)
	ctx := t.Context()

	// The second round begins with a fence in place.
	for _, path := range []string{"/first", "/second"} {
		put := clientv3.OpPut(path, "token")
		kv := &unreliable{KV: m.plain().KV, late: true}
		if _, err := c.creator.create(ctx, &clientv3.Client{KV: kv}, path, put, false); !errors.Is(err, errLost) {
			t.Fatalf("%s: the first attempt: %v", path, err)
		}
		if existing, err := c.creator.create(ctx, m.plain(), path, put, true); existing != nil || err != nil {
			t.Fatalf("%s: the second attempt: %v, %v", path, existing, err)
		}
		if err := c.Delete(ctx, path); err != nil {
			t.Fatal(err)
		}

		if _, err := kv.pending.Commit(); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Get(ctx, path); !errors.Is(err, coord.ErrNoNode) {
			t.Errorf("%s is back: %v", path, err)
		}

		for _, want := range []error{nil, coord.ErrExists} {
			if _, err := other.Create(ctx, path, []byte("new"), coord.Persistent); !errors.Is(err, want) {
				t.Errorf("%s: a client that does not know the fence gets %v, want %v", path, err, want)
			}
		}
	}
}
