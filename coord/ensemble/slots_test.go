package ensemble

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

func TestParseSlots(t *testing.T) {
	tests := []struct {
		list string
		want []Slot
		err  string // part of the message
	}{
		{list: "localhost:2379", want: []Slot{{"localhost", 2379, 2380}}},
		{list: "localhost", want: []Slot{{"localhost", 2379, 2380}}},
		{list: " 10.0.0.1 , Host-2:4000,10.0.0.3:5000/6000", want: []Slot{
			{"10.0.0.1", 2379, 2380}, {"host-2", 4000, 4001}, {"10.0.0.3", 5000, 6000}}},
		{list: "[::1]:2379,[::1]:2381", want: []Slot{{"::1", 2379, 2380}, {"::1", 2381, 2382}}},
		{list: "fe00::1,[fe00::2]", want: []Slot{{"fe00::1", 2379, 2380}, {"fe00::2", 2379, 2380}}},
		{list: "h:65535/65534", want: []Slot{{"h", 65535, 65534}}},

		{list: "", err: "this list works: localhost:2379"},
		{list: "a,,b", err: "empty"},
		{list: "a:0", err: `port "0"`},
		{list: "a:65536", err: `port "65536"`},
		{list: "a:65535", err: "a:65535/65534"},
		{list: "a:1/x", err: `port "x"`},
		{list: "a:+1", err: `port "+1"`},
		{list: "a b", err: "neither a host name"},
		{list: "http://a:2379", err: "address"},
		{list: ":2379", err: "neither a host name"},
		{list: "-a", err: "neither a host name"},
		{list: "0.0.0.0:2379", err: "no address that others can connect to"},
		{list: "fe80::1%eth0", err: "no address that others"},
		{list: "localhost:2379,localhost:2380", err: "this list works: localhost:2379,localhost:2381"},
		{list: "localhost:2379,127.0.0.1:2379", err: "this list works: localhost:2379,127.0.0.1:2381"},
		{list: "a:65534,a:65533", err: "this list works: a:65517,a:65519"},
		{list: "a,a", err: "this list works: a:2379,a:2381"},
		{list: "a:5/5", err: "this list works: a:5"},
		{list: "10.0.0.1,localhost", err: "loopback"},
		{list: "a,b,c,d,e,f,g,h,i,j", err: "at most 9"},
		{list: strings.Repeat("a", 5000), err: "longer than"},
	}
	for _, tt := range tests {
		got, err := ParseSlots(tt.list)
		if tt.want == nil {
			if err == nil || !strings.Contains(err.Error(), tt.err) {
				t.Errorf("%.40q: %v, %v, want error with %q", tt.list, got, err, tt.err)
			}
			if err != nil {
				if _, list, ok := strings.Cut(err.Error(), "this list works: "); ok {
					if _, err := ParseSlots(list); err != nil {
						t.Errorf("%.40q: the list given does not work: %v", tt.list, err)
					}
				}
			}
			continue
		}
		if diff := cmp.Diff(tt.want, got); diff != "" || err != nil {
			t.Errorf("%q: %v %s", tt.list, err, diff)
		}
	}
}

func TestAdvice(t *testing.T) {
	slots := []Slot{{"a", 1, 2}, {"b", 1, 2}, {"c", 1, 2}, {"d", 1, 2}}
	for n := 1; n <= 4; n++ {
		if got := Advice(slots[:n]); (got != "") != (n%2 == 0) {
			t.Errorf("%d slots: %q", n, got)
		}
	}
	if got := Advice(slots[:2]); !strings.Contains(got, "survives the loss of 0, no more than one of 1") {
		t.Error(got)
	}
}

func genSlots(t *rapid.T) []Slot {
	hosts := rapid.SampledFrom([]string{"10.0.0.1", "10.0.0.2", "node-3", "fe00::1"})
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) Slot {
		port := rapid.IntRange(1, 65534).Draw(t, "port")
		s := Slot{hosts.Draw(t, "host"), port, port + 1}
		if rapid.Bool().Draw(t, "peer") {
			s.PeerPort = rapid.IntRange(1, 65535).Draw(t, "peerport")
		}
		return s
	}), 1, maxSlots).Draw(t, "slots")
}

// TestListProperties: a list that is accepted reads back as it was written,
// its order does not matter, and every message's list works.
func TestListProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		slots := genSlots(t)
		got, err := ParseSlots(String(slots))
		if err != nil {
			_, list, ok := strings.Cut(err.Error(), "this list works: ")
			if !ok {
				t.Fatalf("no advice: %v", err)
			}
			if _, err := ParseSlots(list); err != nil {
				t.Fatalf("advice of no use: %v", err)
			}
			return
		}
		if diff := cmp.Diff(slots, got); diff != "" {
			t.Fatal(diff)
		}
		shuffled := rapid.Permutation(slots).Draw(t, "shuffled")
		if joinAddresses(sortedAddresses(shuffled)) != joinAddresses(sortedAddresses(slots)) {
			t.Fatalf("order matters: %s, %s", joinAddresses(sortedAddresses(slots)), joinAddresses(sortedAddresses(shuffled)))
		}
		if again, err := ParseSlots(joinAddresses(sortedAddresses(slots))); err != nil || joinAddresses(sortedAddresses(again)) != joinAddresses(sortedAddresses(slots)) {
			t.Fatalf("record does not read back: %v, %v", again, err)
		}
	})
}

func FuzzParseSlots(f *testing.F) {
	f.Add("localhost:2379,[::1]:5/6")
	f.Fuzz(func(t *testing.T, list string) {
		slots, err := ParseSlots(list)
		if err != nil {
			return
		}
		if again, err := ParseSlots(String(slots)); err != nil || String(again) != String(slots) {
			t.Errorf("%q became %v, then %v, %v", list, slots, again, err)
		}
		for _, s := range slots {
			if strings.ContainsAny(s.memberFolderName(), "/\x00") || s.memberFolderName() == "" {
				t.Errorf("%q: folder %q", list, s.memberFolderName())
			}
		}
	})
}

func addrs(texts ...string) []netip.Addr {
	var out []netip.Addr
	for _, text := range texts {
		out = append(out, netip.MustParseAddr(text))
	}
	return out
}

func TestLocalSlots(t *testing.T) {
	m := localAddresses{
		interfaceAddrs: addrs("127.0.0.1", "::1", "10.0.0.2", "fe00::2"),
		resolved: map[string][]netip.Addr{
			"localhost": addrs("::1", "127.0.0.1"),
			"127.0.0.1": addrs("127.0.0.1"),
			"127.0.0.9": addrs("127.0.0.9"),
			"10.0.0.1":  addrs("10.0.0.1"),
			"10.0.0.2":  addrs("10.0.0.2"),
			"10.0.0.3":  addrs("10.0.0.3"),
			"node2":     addrs("127.0.1.1", "fe00::2", "10.0.0.2"),
			"debian":    addrs("127.0.1.1"),
		},
	}
	tests := []struct {
		list, flag string
		want       string // slot@listen, ...
		err        string
	}{
		{list: "localhost", want: "localhost:2379@127.0.0.1"},
		{list: "localhost:1,localhost:3,localhost:5", want: "localhost:1@127.0.0.1 localhost:3@127.0.0.1 localhost:5@127.0.0.1"},
		{list: "localhost:1,localhost:3,localhost:5", flag: "localhost:3", want: "localhost:3@127.0.0.1"},
		{list: "127.0.0.9", want: "127.0.0.9:2379@127.0.0.9"},
		{list: "10.0.0.1,10.0.0.2,10.0.0.3", want: "10.0.0.2:2379@10.0.0.2"},
		{list: "10.0.0.1,10.0.0.2,10.0.0.3", flag: "none", want: ""},
		{list: "10.0.0.1,10.0.0.2,10.0.0.3", flag: "10.0.0.2", want: "10.0.0.2:2379@10.0.0.2"},
		{list: "10.0.0.1,10.0.0.2,10.0.0.3", flag: "10.0.0.3:2379", want: "10.0.0.3:2379@0.0.0.0"},
		{list: "10.0.0.1,10.0.0.3", want: ""},
		{list: "10.0.0.1,10.0.0.3", flag: "10.0.0.2", err: "not in the cluster list 10.0.0.1:2379,10.0.0.3:2379"},
		{list: "10.0.0.1,10.0.0.3", flag: "a:b", err: `port "b"`},
		{list: "10.0.0.1,node2,unknown", want: "node2:2379@10.0.0.2"},
		{list: "10.0.0.1,debian,10.0.0.3", err: "/etc/hosts"},
		{list: "10.0.0.1,debian,10.0.0.3", flag: "debian", want: "debian:2379@0.0.0.0"},
		{list: "debian", want: "debian:2379@127.0.1.1"},
		{list: "unknown", want: ""},
		{list: "unknown", flag: "UNKNOWN:2379", want: "unknown:2379@0.0.0.0"},
	}
	for _, tt := range tests {
		slots, err := ParseSlots(tt.list)
		if err != nil {
			t.Fatal(err)
		}
		got, err := localSlots(slots, m, tt.flag)
		if tt.err != "" {
			if err == nil || !strings.Contains(err.Error(), tt.err) {
				t.Errorf("%s %s: %v, want %q", tt.list, tt.flag, err, tt.err)
			}
			continue
		}
		var texts []string
		for _, a := range got {
			texts = append(texts, a.Addr()+"@"+a.listenAddr.String())
		}
		if strings.Join(texts, " ") != tt.want || err != nil {
			t.Errorf("%s %s: %q, %v, want %q", tt.list, tt.flag, texts, err, tt.want)
		}
	}
}

// TestLocalSlotsProperties: each slot is local to exactly one machine.
func TestLocalSlotsProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pool := addrs("10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4", "10.0.0.5")
		owner := make(map[netip.Addr]int)
		names := make(map[string][]netip.Addr)
		var slots []Slot
		for _, a := range pool {
			owner[a] = rapid.IntRange(0, 2).Draw(t, "machine")
			names[a.String()] = []netip.Addr{a}
			slots = append(slots, Slot{a.String(), 2379, 2380})
		}
		seen := make(map[Slot]bool)
		for n := range 3 {
			m := localAddresses{interfaceAddrs: addrs("127.0.0.1"), resolved: names}
			for a, o := range owner {
				if o == n {
					m.interfaceAddrs = append(m.interfaceAddrs, a)
				}
			}
			got, err := localSlots(slots, m, "")
			if err != nil {
				t.Fatal(err)
			}
			for _, a := range got {
				if owner[netip.MustParseAddr(a.Host)] != n || a.listenAddr.String() != a.Host || seen[a.Slot] {
					t.Fatalf("machine %d got %v", n, a)
				}
				seen[a.Slot] = true
			}
		}
		if len(seen) != len(slots) {
			t.Fatalf("only these slots are local to a machine: %v", seen)
		}
	})
}

func TestDefaultDir(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", "/state")
	if got, err := DefaultDir(); got != "/state/jubatus/coord" || err != nil {
		t.Error(got, err)
	}
	t.Setenv("XDG_STATE_HOME", "")
	t.Setenv("HOME", "/home/u")
	if got, err := DefaultDir(); got != "/home/u/.local/state/jubatus/coord" || err != nil {
		t.Error(got, err)
	}
	t.Setenv("HOME", "")
	if got, err := DefaultDir(); err == nil {
		t.Error(got)
	}
}

func TestFolder(t *testing.T) {
	f := folderOf(t.TempDir(), Slot{"::1", 2379, 2380})
	first, err := f.acquireLock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	second, err := f.openLockFile()
	if err != nil {
		t.Fatal(err)
	}
	defer second.file.Close()
	if free, err := second.tryLock(); free || err != nil {
		t.Errorf("locked twice: %v", err)
	}
	if err := first.file.Close(); err != nil {
		t.Fatal(err)
	}
	if free, err := second.tryLock(); !free || err != nil || !second.isLockFileOf(f) {
		t.Errorf("not free after the first was closed: %v", err)
	}
	if err := os.RemoveAll(string(f)); err != nil || second.isLockFileOf(f) {
		t.Errorf("the lock of a removed directory counts, %v", err)
	}
	if _, err := memberFolder("/proc/nowhere").openLockFile(); err == nil {
		t.Error("created a directory in /proc")
	}
}

func TestRecord(t *testing.T) {
	f := memberFolder(t.TempDir())
	if r, err := readMembershipRecord(string(f)); r != nil || err != nil {
		t.Errorf("without a record: %+v, %v", r, err)
	}
	want := Record{
		Permanent: true, Ensemble: 0xabc, Member: 1<<63 + 5, Token: "t", Founder: "a:1", Address: "b:1",
		Wanted: []string{"a:1", "b:1"}, Members: []Member{{ID: 7, Address: "a:1", Peer: "a:2", Learner: true}}, Ancestors: []ID{1, 2},
	}
	if err := writeMembershipRecord(string(f), want); err != nil {
		t.Fatal(err)
	}
	got, err := readMembershipRecord(string(f))
	if diff := cmp.Diff(&want, got); diff != "" || err != nil {
		t.Errorf("%v\n%s", err, diff)
	}
	if err := os.WriteFile(f.path(recordFile), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if r, err := readMembershipRecord(string(f)); err == nil || r == nil || !r.Permanent {
		t.Errorf("damaged: %+v, %v", r, err)
	}
}

// Many processes start at a machine's new address at once, and one of them moves
// the data.
func TestClaim(t *testing.T) {
	dir := t.TempDir()
	old, now := Slot{"192.0.2.1", 2379, 2380}, Slot{"192.0.2.2", 2379, 2380}
	kept, other := Slot{"127.0.0.1", 2379, 2380}, Slot{"192.0.2.2", 2381, 2382}
	for _, s := range []Slot{old, kept} {
		f := folderOf(dir, s)
		if err := os.MkdirAll(string(f), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := writeMembershipRecord(string(f), Record{Permanent: true, Address: s.String()}); err != nil {
			t.Fatal(err)
		}
	}
	ours := func(s Slot) bool { return s.Host != old.Host }
	var moved atomic.Int32
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			from, err := createOrAdoptFolder(t.Context(), dir, now, ours)
			if err != nil {
				t.Error(err)
			}
			if from != "" {
				moved.Add(1)
			}
		})
	}
	wg.Wait()
	if r, err := readMembershipRecord(string(folderOf(dir, now))); moved.Load() != 1 || r == nil || r.Address != old.String() || err != nil {
		t.Errorf("moved %d times, record %+v, %v", moved.Load(), r, err)
	}
	// Further slots are new, and those of present addresses stay.
	if from, err := createOrAdoptFolder(t.Context(), dir, other, ours); from != "" || err != nil {
		t.Errorf("took %q, %v", from, err)
	}
	if r, err := readMembershipRecord(string(folderOf(dir, kept))); r == nil || err != nil {
		t.Errorf("a slot of a present address has gone: %v", err)
	}
}

// A standby gets the lock when its holder ends, also after another standby has given up waiting.
func TestStandbyGetsTheLock(t *testing.T) {
	f := folderOf(t.TempDir(), Slot{"::1", 2379, 2380})
	holder, err := f.acquireLock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := f.acquireLock(canceled); !errors.Is(err, context.Canceled) {
		t.Fatalf("a standby that has given up: %v", err)
	}

	standby := make(chan error)
	go func() {
		l, err := f.acquireLock(t.Context())
		if err == nil {
			err = l.file.Close()
		}
		standby <- err
	}()
	if err := errors.Join(holder.file.Close(), <-standby); err != nil {
		t.Error(err)
	}
}
