package ensemble

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// machines have a disk, a slot and a process each.
type machines struct {
	t     *testing.T
	slots []Slot
	dirs  []string
	hosts []*Host

	certs    []*cert.Folder // of each machine
	insecure bool
	quota    int64
	calm     time.Duration
}

func newMachines(t *testing.T, n int) *machines {
	m := &machines{t: t, slots: parse(t, freeList(t, n)), dirs: make([]string, n), hosts: make([]*Host, n), certs: make([]*cert.Folder, n)}
	slices.SortFunc(m.slots, compareSlots)
	for i := range m.dirs {
		m.dirs[i] = t.TempDir()
	}
	return m
}

// startMachines returns machines that run and have founded an ensemble.
func startMachines(t *testing.T, n int) *machines {
	t.Helper()
	m := newMachines(t, n)
	m.startAll()
	return m
}

// startAll starts all machines and waits for their ensemble.
func (m *machines) startAll() {
	m.t.Helper()
	for i := range m.slots {
		m.start(i)
	}
	m.settled()
}

// start starts a machine with a list of slots, all if none are given.
func (m *machines) start(i int, list ...Slot) {
	m.t.Helper()
	if len(list) == 0 {
		list = m.slots
	}
	h, err := Start(m.t.Context(), m.config(i, list))
	if err != nil {
		m.t.Fatal(err)
	}
	m.hosts[i] = h
	m.t.Cleanup(h.Stop)
}

func (m *machines) config(i int, list []Slot) Config {
	return Config{
		Slots: list, Dir: m.dirs[i], SlotFlag: m.slots[i].Addr(), TLS: m.certs[i], Insecure: m.insecure,
		Quota: m.quota, defragmentAfter: m.calm, Logger: quiet(),
	}
}

func (m *machines) stop(i int) { m.hosts[i].Stop() }

// lose stops a machine and empties its disk.
func (m *machines) lose(i int) {
	m.t.Helper()
	m.stop(i)
	if err := os.RemoveAll(m.dirs[i]); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machines) folder(i int) memberFolder { return folderOf(m.dirs[i], m.slots[i]) }

// aside is the newest data that a slot has moved aside.
func (m *machines) aside(i int) string {
	dirs, _ := filepath.Glob(m.folder(i).path("aside-*"))
	return slices.Max(append(dirs, ""))
}

// settled waits until exactly some slots vote in an open ensemble.
func (m *machines) settled(slots ...Slot) *Ensemble {
	m.t.Helper()
	if len(slots) == 0 {
		slots = m.slots
	}
	var e *Ensemble
	took := poll.Until(m.t, "members "+String(slots), func() bool {
		s := Look(m.t.Context(), m.certs[0], slots)
		if s.Ensemble == nil || !s.Ensemble.Open || !slices.Equal(s.Ensemble.Wanted, sortedAddresses(slots)) {
			return false
		}
		e = s.Ensemble
		done, _ := s.Settled()
		return done
	})
	m.t.Logf("%s: complete after %v", String(slots), took.Round(time.Millisecond))
	return e
}

// client is a client that only uses some slots, if any are given.
func (m *machines) client(slots ...Slot) *etcd.Client {
	m.t.Helper()
	if len(slots) == 0 {
		slots = m.slots
	}
	return connectWith(m.t, m.certs[0], String(slots))
}

// createIDs creates the id generator of a cluster.
func (m *machines) createIDs(c *etcd.Client) {
	m.t.Helper()
	if err := coord.CreateIDGenerator(soon(m.t), c, "graph", "x"); err != nil {
		m.t.Fatal(err)
	}
}

// nextID returns the next id of the cluster.
func (m *machines) nextID(c *etcd.Client) uint64 {
	m.t.Helper()
	id, err := coord.NextID(soon(m.t), c, "graph", "x")
	if err != nil {
		m.t.Fatal(err)
	}
	return id
}

// A machine that has lost its data starts first, together with one whose data
// is old. Nothing that was written is lost, and no id is issued again.
func TestLostDisk(t *testing.T) {
	need.CI(t)
	t.Parallel()
	m := startMachines(t, 3)
	c := m.client()
	m.createIDs(c)
	m.nextID(c)
	m.stop(1)
	var last uint64
	for range 20 {
		last = m.nextID(c)
	}
	m.stop(2)
	m.lose(0)
	m.start(0)
	m.start(1)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	if id, err := coord.NextID(ctx, c, "graph", "x"); err == nil {
		t.Fatalf("id %d after %d without a majority", id, last)
	}
	m.start(2)
	m.settled()
	if id := m.nextID(m.client()); id <= last {
		t.Errorf("id %d was issued after %d", id, last)
	}
}

// Damaged data is moved aside, and the slot copies it from the others.
func TestDamagedData(t *testing.T) {
	need.CI(t)
	t.Parallel()
	m := startMachines(t, 3)
	create(t, m.client(), "/p", coord.Persistent)
	for name, damage := range map[string]func(file string) error{
		"member/snap/db":     overwrite(0, 16<<10),
		"member/wal/*.wal":   overwrite(200, 100),
		"member/wal/*-*.wal": func(file string) error { return os.Truncate(file, 0) },
	} {
		t.Run(strings.NewReplacer("/", " ", "*", "").Replace(name), func(t *testing.T) {
			m.stop(2)
			files, err := filepath.Glob(filepath.Join(m.folder(2).dataDir(), name))
			if err != nil || len(files) == 0 {
				t.Fatalf("no file %s, %v", name, err)
			}
			if err := damage(files[0]); err != nil {
				t.Fatal(err)
			}
			before := m.aside(2)
			m.start(2)
			poll.Until(t, "the data moved aside", func() bool { return m.aside(2) != before })
			poll.Until(t, "a voter again", func() bool {
				a := Ask(t.Context(), nil, []string{m.slots[2].String()})[m.slots[2].String()]
				return a != nil && a.Member != nil && !a.Member.Learner && a.Member.Ensemble.Serves
			})
			if n, err := m.client(m.slots[2]).Get(soon(t), "/p"); err != nil || string(n.Data) != "x" {
				t.Errorf("read %q, %v", n.Data, err)
			}
		})
	}
}

func overwrite(from int64, size int) func(string) error {
	return func(file string) error {
		f, err := os.OpenFile(file, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		defer f.Close()
		_, err = f.WriteAt([]byte(strings.Repeat("\x00\xff", size/2)), from)
		return err
	}
}

// An ensemble of one slot grows to three, and then all are replaced. A client
// with the first list continues to work.
func TestChangeMembers(t *testing.T) {
	need.CI(t)
	t.Parallel()
	m := newMachines(t, 4)
	m.start(0, m.slots[0])
	m.settled(m.slots[0])
	c := m.client(m.slots[0])
	create(t, c, "/e", coord.Ephemeral)
	for i := 1; i < 4; i++ {
		m.start(i)
	}
	if err := m.survey(nil, 0).Change(t.Context(), m.slots[1:3], nil); err != nil {
		t.Fatal(err)
	}
	m.settled(m.slots[:3]...)
	reachesLateVoter(t, m.survey(nil, 0, 1, 2))

	// The member that is replaced leads.
	m.elect(1)
	m.elect(0)
	if err := m.survey(nil, 0, 1, 2).Change(t.Context(), m.slots[3:], m.slots[:1]); err != nil { // replace
		t.Fatal(err)
	}
	m.settled(m.slots[1:]...)
	m.stop(0)
	if _, err := c.Set(soon(t), "/e", []byte("y")); err != nil {
		t.Errorf("with only members that its list did not name: %v", err)
	}
	m.stop(1)
	if err := m.survey(nil, 2, 3).Change(t.Context(), nil, m.slots[2:3]); err == nil || !strings.Contains(err.Error(), "no majority") {
		t.Errorf("removing one of the two that are left: %v", err)
	}
	if err := m.survey(nil, 2, 3).Change(t.Context(), nil, m.slots[1:2]); err != nil {
		t.Errorf("removing the one that is down: %v", err)
	}
	m.settled(m.slots[2:]...)
}

// elect makes the leader hand over to the member of a machine.
func (m *machines) elect(i int) {
	m.t.Helper()
	poll.Until(m.t, "the member leads", func() bool {
		s := m.survey(nil, i)
		wanted := s.Answers[m.slots[i].String()].Member
		for _, slot := range m.slots {
			a := s.Answers[slot.String()]
			if wanted.Leader || a == nil || a.Member == nil || !a.Member.Leader {
				continue
			}

			leader, err := connectToMembers(nil, slot)
			if err != nil {
				m.t.Fatal(err)
			}
			defer leader.Close()
			m.t.Log("handover: ", leader.transferLeadership(m.t.Context(), wanted.ID))
		}
		return wanted.Leader
	})
}

// survey returns one to which the members of some machines have answered. A survey waits only
// briefly for each, which may not be enough on a busy machine.
func (m *machines) survey(certs *cert.Folder, answering ...int) (s *Survey) {
	m.t.Helper()
	poll.Until(m.t, "the members answer", func() bool {
		s = Look(m.t.Context(), certs, m.slots)
		return s.Ensemble != nil && !slices.ContainsFunc(answering, func(i int) bool {
			a := s.Answers[m.slots[i].String()]
			return a == nil || a.Member == nil || !a.Member.Ensemble.Serves
		})
	})
	return s
}

// Two of three machines lose their data, and the third one continues alone.
func TestRecover(t *testing.T) {
	need.CI(t)
	t.Parallel()
	m := newMachines(t, 3)
	m.certify()
	m.startAll()
	c := m.client()
	m.createIDs(c)
	create(t, c, "/p", coord.Persistent)
	last := m.nextID(c)
	m.lose(0)
	m.lose(1)
	// A running member that was too slow to answer must not make Recover wait for its database.
	if _, err := new(Survey).collectRemainingData(t.Context(), m.dirs[2], []localSlot{{Slot: m.slots[2]}}); !errors.Is(err, errRunning) {
		t.Errorf("read the database of a running member: %v", err)
	}
	if _, err := Recover(t.Context(), m.config(2, m.slots), nil); err == nil || !strings.Contains(err.Error(), "--destroyed") {
		t.Errorf("recovered while two slots are silent: %v", err)
	}
	if _, err := Recover(t.Context(), m.config(2, m.slots), m.slots[:2]); err != nil {
		t.Fatal(err)
	}
	m.settled(m.slots[2])
	// The running client uses the new ensemble.
	if n, err := c.Get(soon(t), "/p"); err != nil || string(n.Data) != "x" {
		t.Errorf("read %q, %v", n.Data, err)
	}
	if id := m.nextID(c); id < last+1<<20 {
		t.Errorf("id %d after %d", id, last)
	}
}

// A backup is restored on machines that have already founded a new ensemble.
func TestRestore(t *testing.T) {
	need.CI(t)
	t.Parallel()
	m := newMachines(t, 3)
	m.certify()
	m.start(0, m.slots[0])
	c := m.client(m.slots[0])
	m.createIDs(c)
	config := coord.ConfigPath("graph", "x")
	create(t, c, config, coord.Persistent)
	floor := coord.LowWaterMarkPath("graph", "x") // which no server may have reached after the restore
	create(t, c, floor, coord.Persistent)
	last := m.nextID(c)
	file := filepath.Join(t.TempDir(), "backup")
	if err := m.survey(m.certs[0], 0).Backup(t.Context(), file); err != nil {
		t.Fatal(err)
	}
	if _, err := Restore(t.Context(), m.config(0, m.slots[:1]), file, false); err == nil || !strings.Contains(err.Error(), "--force") {
		t.Errorf("restored over configurations: %v", err)
	}
	c.Close()
	m.lose(0)
	m.startAll()
	if _, err := Restore(t.Context(), m.config(1, m.slots), file, false); err != nil {
		t.Fatal(err)
	}
	c = m.client()
	poll.Until(t, "the configuration on all machines", func() bool {
		n, err := c.Get(soon(t), config)
		return err == nil && string(n.Data) == "x"
	})
	m.settled()
	if id := m.nextID(c); id < last+1<<20 {
		t.Errorf("id %d after %d", id, last)
	}
	if n, err := c.Get(soon(t), floor); err != nil || len(n.Data) > 0 {
		t.Errorf("the floor is %q, %v", n.Data, err)
	}
}

// The addresses of all machines change, twice. The first time, one machine stops after the
// ensemble has its new address, but before its record has.
func TestNewAddresses(t *testing.T) {
	need.CI(t)
	t.Parallel()
	m := newMachines(t, 3)
	m.certify()
	m.startAll()
	create(t, m.client(), "/p", coord.Persistent)
	first := m.slots[2].String()
	for range 2 {
		for i := range m.slots {
			m.stop(i)
		}
		r, err := readMembershipRecord(string(m.folder(2)))
		if err != nil {
			t.Fatal(err)
		}
		r.Address = first
		if err := writeMembershipRecord(string(m.folder(2)), *r); err != nil {
			t.Fatal(err)
		}
		old := m.slots
		m.slots = parse(t, freeList(t, 3))
		for i := range m.slots { // as claim does when the address has changed
			if err := os.Rename(string(folderOf(m.dirs[i], old[i])), string(m.folder(i))); err != nil {
				t.Fatal(err)
			}
		}
		m.start(0)
		m.start(1)
		c := m.client(m.slots[:2]...)
		if n, err := c.Get(soon(t), "/p"); err != nil || string(n.Data) != "x" {
			t.Errorf("with two of three: read %q, %v", n.Data, err)
		}
		m.start(2)
		m.settled()
	}
}
