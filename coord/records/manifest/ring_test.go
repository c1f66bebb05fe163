package manifest

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

func serverAt(id string, port int) Server {
	return Server{Identity: coord.Identity{Host: "127.0.0.1", Port: port}, ID: id, Disk: true}
}

func founded(servers ...Server) (m Manifest) {
	for _, s := range servers {
		m = m.Admit(s, servers)
	}
	return m.Found(2)
}

// settled reports whether every owner has the data of all its keys.
func settled(m Manifest) bool { return m.Collected(m.Ring.Layout().Since) }

func TestNoKeyMovesWhenTheRingIsRecorded(t *testing.T) {
	servers := Servers{serverAt("c", 1), serverAt("a", 2), serverAt("b", 3)}
	entries := map[string]coord.Identity{}
	for _, s := range servers {
		for _, hash := range coord.VirtualNodes(s.Identity) {
			entries[hash] = s.Identity
		}
	}
	original, m := coord.NewRing(entries), founded(servers...)
	before, moved := m.Placement(), m.Admit(serverAt("a", 9), servers).Own("a").Placement()
	for i := range 200 {
		key := fmt.Append(nil, i)
		owners := before.Successors(nil, key, 2)
		if got := []coord.Identity{m.Identity(owners[0]), m.Identity(owners[1])}; !slices.Equal(got, original.Successors(nil, key, 2)) {
			t.Fatalf("%s is at %v", key, got)
		}
		if !slices.Equal(moved.Successors(nil, key, 2), owners) || !moved.Complete(owners[0], key) {
			t.Fatalf("%s has moved with the address of a server", key)
		}
	}
}

func TestAnAddressIsATokenOnlyOnce(t *testing.T) {
	m := founded(serverAt("lost", 1)).Admit(serverAt("new", 1), nil).Own("new")
	if owners := m.Placement().Successors(nil, []byte("key"), 2); len(owners) != 2 {
		t.Errorf("owners = %v", owners)
	}
}

func TestLoadMakesAllServersOwners(t *testing.T) {
	registered := Servers{serverAt("a", 7), serverAt("joining", 3)}
	m := founded(serverAt("a", 1), serverAt("away", 2))
	loaded := m.Begin(Epoch{Marker: 1}, true, registered, time.Now())
	if want := map[string]string{"a": "127.0.0.1:1", "joining": "127.0.0.1:3"}; !reflect.DeepEqual(loaded.Ring.Layout().Tokens, want) || settled(loaded) {
		t.Errorf("after load: %+v", loaded.Ring)
	}
	if cleared := m.Begin(Epoch{}, true, registered, time.Now()); cleared.Placement().Len() != 1 || !settled(cleared) {
		t.Errorf("after clear: %+v", cleared.Ring)
	}
}

// An owner that the manifest calls complete has the latest write of a key, whatever joins, resigns,
// leaves and collects in between, and however late its receipt arrives.
func TestCompleteOwnersHaveTheLatestWrite(t *testing.T) {
	need.Sequential(t)
	ids, key := []string{"a", "b", "c", "d"}, []byte("key")
	for seed := range need.Sample[uint64](10, 100) {
		random, m := rand.New(rand.NewPCG(seed, 0)), founded(serverAt("a", 1))
		has, receipts, latest := map[string]int{}, map[string]uint64{}, 0
		for range 80 {
			i := random.IntN(len(ids))
			id, before := ids[i], m
			text := string(before.Text())
			switch p := m.Placement(); random.IntN(6) {
			case 0:
				m = m.Admit(serverAt(id, i+1), nil).Own(id)
			case 1:
				if p.Len() > 1 {
					m = m.Resign(id)
				}
			case 2:
				if m.Has(id) && !m.Owner(id) && settled(m) {
					m, has[id] = m.Forget(id), 0
				}
			case 3:
				latest++
				for _, owner := range p.Successors(nil, key, 2) {
					has[owner] = latest
				}
			case 4:
				receipts[id] = m.Ring.Version
				if p.Owns(id, key, 2) {
					for other := range m.Roster {
						has[id] = max(has[id], has[other])
					}
				}
			case 5:
				m = m.Collect(id, receipts[id])
			}
			parsed, err := Parse(m.Text())
			if err != nil || string(before.Text()) != text {
				t.Fatalf("seed %d: %v, or the earlier manifest has changed", seed, err)
			}
			p := parsed.Placement()
			for _, id := range ids {
				if complete := p.Complete(id, key); complete && has[id] != latest || !complete && settled(p.Manifest) && p.Owns(id, key, 2) {
					t.Fatalf("seed %d: %s has write %d of %d, and complete is %t:\n%s", seed, id, has[id], latest, complete, m.Text())
				}
			}
			if settled(m) && len(m.Ring.Layouts) != 1 {
				t.Fatalf("seed %d: layouts remain:\n%s", seed, m.Text())
			}
		}
	}
}

func TestStamp(t *testing.T) {
	own := Stamp{1, 5, 7}
	if got, ok := ReadStamp(own.Append([]byte("name"))); !ok || got != own {
		t.Errorf("ReadStamp = %v, %t", got, ok)
	}
	if _, ok := ReadStamp([]byte("a name that is longer than a stamp")); ok {
		t.Error("a plain name has a stamp")
	}
	for stamp, want := range map[Stamp]bool{own: false, {1, 5, 8}: false, {1, 5, 0}: false, {1, 6, 1}: false, {1, 5, 6}: true, {1, 4, 9}: true, {2, 5, 7}: true} {
		if stamp.Before(own) != want {
			t.Errorf("%v.Before(%v) is not %t", stamp, own, want)
		}
	}
}
