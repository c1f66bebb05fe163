package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// A client neither draws ids from another ensemble that answers at its
// addresses nor registers there, unless that replaces its own.
func TestAnotherEnsemble(t *testing.T) {
	need.Long(t)
	t.Parallel()
	m := startMember(t)
	c := open(t, 2*time.Second, m.client)
	path := coord.IDGeneratorPath("graph", "x")
	nextID := func() (int64, error) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		return c.Set(ctx, path, nil)
	}
	if _, err := c.Create(t.Context(), path, nil, coord.Persistent); err != nil {
		t.Fatal(err)
	}
	if id, err := c.Set(t.Context(), path, nil); id != 1 || err != nil {
		t.Fatalf("id %d, %v", id, err)
	}
	ours, dir := fmt.Sprintf("%x", uint64(m.server.Server.Cluster().ID())), m.dir

	m.stop()
	m.dir, m.token = t.TempDir(), "second"
	m.start()
	if _, err := m.plain().Put(t.Context(), directoryKey(path), ""); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "an error that names the other ensemble", func() bool {
		id, err := nextID()
		if err == nil {
			t.Fatalf("id %d of another ensemble", id)
		}
		return strings.Contains(err.Error(), ours)
	})
	poll.Until(t, "no valid session", func() bool { return !c.Session().Valid })
	if _, err := c.Create(t.Context(), "/e", nil, coord.Ephemeral); !errors.Is(err, coord.ErrNoSession) {
		t.Errorf("registered with another ensemble: %v", err)
	}

	t.Run("its own comes back", func(t *testing.T) {
		other := m.dir
		m.stop()
		m.dir, m.token = dir, "first"
		m.start()
		poll.Until(t, "the next id", func() bool { id, err := nextID(); return id == 2 && err == nil })
		poll.Until(t, "a valid session", func() bool { return c.Session().Valid })
		m.stop()
		m.dir, m.token = other, "second"
		m.start()
	})
	t.Run("the other replaces it", func(t *testing.T) {
		if _, err := m.plain().Put(t.Context(), AncestorsKey, "1,"+ours); err != nil {
			t.Fatal(err)
		}
		poll.Until(t, "an id", func() bool { _, err := nextID(); return err == nil })
		poll.Until(t, "a valid session", func() bool { return c.Session().Valid })
	})
}

// The ids of a restored ensemble continue far after those that were issued.
func TestAdvanceIDs(t *testing.T) {
	m := startMember(t)
	c := open(t, 0, m.client)
	path, other := coord.IDGeneratorPath("graph", "x"), coord.ActivesPath("graph", "x")
	for _, dir := range []string{path, other} {
		if _, err := c.Create(t.Context(), dir, nil, coord.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	now, last := time.Unix(1000, 0), int64(0)
	for range 3 {
		for range 5 {
			id, err := c.Set(t.Context(), path, nil)
			if err != nil || id != last+1 {
				t.Fatalf("id %d after %d, %v", id, last, err)
			}
			last = id
		}
		if err := AdvanceIDs(t.Context(), m.plain(), now); err != nil {
			t.Fatal(err)
		}
		n, err := c.Get(t.Context(), path)
		if err != nil || n.Version < last+idsAhead || n.Version < now.Unix()*1024 {
			t.Errorf("version %d after %d, %v", n.Version, last, err)
		}
		last = n.Version
		now = now.Add(24 * time.Hour)
	}
	// So do those that the old data did not have.
	later := coord.IDGeneratorPath("graph", "later")
	if _, err := c.Create(t.Context(), later, nil, coord.Persistent); err != nil {
		t.Fatal(err)
	}
	if id, err := c.Set(t.Context(), later, nil); id < 1000*1024 || err != nil {
		t.Errorf("id %d of a new generator, %v", id, err)
	}
	if n, err := c.Get(t.Context(), other); n.Version != 0 || err != nil {
		t.Errorf("version of another node: %d, %v", n.Version, err)
	}
}
