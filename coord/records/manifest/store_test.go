package manifest

import (
	"errors"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newStore(t *testing.T) (Store, *coordtest.Fake) {
	fake := coordtest.NewFake()
	c := fake.Open()
	t.Cleanup(func() { c.Close() })
	must(t, coord.Prepare(t.Context(), c, "stat", "s"))
	must(t, coord.CreateDirs(t.Context(), c, coord.NodesPath("stat", "s"), coord.ProxiesPath("stat")))
	return Store{Coordinator: c, Type: "stat", Name: "s"}, fake
}

func create(t *testing.T, s Store, path, data string) {
	t.Helper()
	_, err := s.Coordinator.Create(t.Context(), path, []byte(data), coord.Persistent)
	must(t, err)
}

func admit(s Server) Change {
	return func(m Manifest, registered Servers) (Manifest, error) {
		m.Legacy = false
		return m.Admit(s, registered), nil
	}
}

// Of two replacements of the same record, the second fails, even if they are equal.
func TestReplace(t *testing.T) {
	s, _ := newStore(t)
	read, err := s.Read(t.Context())
	if err != nil || !read.Legacy {
		t.Fatalf("a missing record: %+v, %v", read, err)
	}
	for revision := uint64(1); revision <= 3; revision++ {
		next, err := s.Replace(t.Context(), read, Manifest{Cluster: "c"})
		if err != nil || next.Revision != revision {
			t.Fatalf("revision %d: %+v, %v", revision, next, err)
		}
		if _, err := s.Replace(t.Context(), read, Manifest{Cluster: "c"}); !Conflict(err) {
			t.Errorf("revision %d, again: %v", revision, err)
		}
		read = next
	}
}

func TestUpdateRepeatsAfterConflict(t *testing.T) {
	s, _ := newStore(t)
	attempts := 0
	r, err := s.Update(t.Context(), func(m Manifest, registered Servers) (Manifest, error) {
		if attempts++; attempts == 1 {
			_, err := s.Update(t.Context(), admit(b))
			must(t, err)
		}
		return admit(a)(m, registered)
	})
	if diff := difference(Manifest{Revision: 2, Roster: members(a, b)}, r.Manifest); diff != "" || err != nil || attempts != 2 {
		t.Errorf("%d attempts: %v: %s", attempts, err, diff)
	}
}

func TestUpdateWithoutChange(t *testing.T) {
	s, fake := newStore(t)
	_, err := s.Update(t.Context(), admit(a))
	must(t, err)
	writes, refusal := fake.Writes(), errors.New("refused")
	if r, err := s.Update(t.Context(), admit(a)); err != nil || r.Revision != 1 {
		t.Errorf("the same change again: %+v, %v", r, err)
	}
	if _, err := s.Update(t.Context(), func(Manifest, Servers) (Manifest, error) { return Manifest{}, refusal }); !errors.Is(err, refusal) {
		t.Errorf("a refused change: %v", err)
	}
	if n := fake.Writes() - writes; n != 0 {
		t.Errorf("%d writes", n)
	}
}

func TestLaterVersionIsNotOverwritten(t *testing.T) {
	s, fake := newStore(t)
	create(t, s, s.Path(), `{"version": 3}`)
	writes := fake.Writes()
	if _, err := s.Update(t.Context(), admit(a)); err == nil || fake.Writes() != writes {
		t.Errorf("%d writes: %v", fake.Writes()-writes, err)
	}
}

func TestRegistered(t *testing.T) {
	s, _ := newStore(t)
	old, damaged := Server{Identity: b.Identity}, Server{Identity: v.Identity}
	create(t, s, coord.NodePath(s.Type, s.Name, a.Identity), string(a.Entry()))
	create(t, s, coord.NodePath(s.Type, s.Name, old.Identity), string(old.Entry()))
	create(t, s, coord.NodePath(s.Type, s.Name, damaged.Identity), `{"id":"v","disk":1}`)
	create(t, s, coord.NodesPath(s.Type, s.Name)+"/junk", "")

	registered, err := s.Registered(t.Context())
	if !slices.Equal(registered, Servers{a, old, damaged}) || err != nil {
		t.Errorf("registered: %+v, %v", registered, err)
	}
}
