package ensemble

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// TestThreeSlots founds an ensemble of three, with lists in different orders.
// Then a leader with a standby is killed, a leader is stopped, and two members
// are killed.
func TestThreeSlots(t *testing.T) {
	t.Parallel()
	list := freeList(t, 3)
	items := strings.Split(list, ",")
	slots := parse(t, list)
	dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	process := make([]*process, 3)

	// Any order of start, and of the list. All three are needed.
	process[2] = spawn(t, strings.Join([]string{items[2], items[0], items[1]}, ","), dirs[2], slots[2].Addr())
	process[0] = spawn(t, list, dirs[0], slots[0].Addr())
	process[1] = spawn(t, list, dirs[1], slots[1].Addr())
	c := connect(t, list)
	create(t, c, "/e", coord.Ephemeral)
	session := c.Session().ID
	for _, p := range process {
		p.expect(t, "hosting")
	}
	waitMembers(t, slots, 3)

	alive := func(what string) {
		t.Helper()
		took := poll.Until(t, what, func() bool {
			n, err := c.Get(soon(t), "/e")
			return err == nil && n.Owner == session
		})
		t.Logf("%s: answered after %v", what, took)
	}

	// A standby on the leader's machine, and the leader is killed.
	leader := leaderOf(t, slots)
	standby := spawn(t, list, dirs[leader], slots[leader].Addr())
	process[leader].kill()
	alive("leader killed, with a standby")
	standby.expect(t, "hosting")
	process[leader] = standby
	waitMembers(t, slots, 3)

	// The leader stops cleanly, without a standby.
	leader = leaderOf(t, slots)
	done := make(chan struct{})
	go func() { defer close(done); process[leader].stop() }()
	alive("leader stopped")
	if _, err := c.Set(soon(t), "/e", []byte("y")); err != nil {
		t.Error(err)
	}
	<-done

	// Without a majority there are no answers, and the session is not valid.
	second := (leader + 1) % 3
	process[second].kill()
	poll.Until(t, "no valid session", func() bool { return !c.Session().Valid })
	process[leader] = spawn(t, list, dirs[leader], slots[leader].Addr())
	alive("majority again")
	poll.Until(t, "a valid session", func() bool { return c.Session().Valid })
	if c.Session().ID != session {
		t.Errorf("session %s became %s", session, c.Session().ID)
	}
	process[second] = spawn(t, list, dirs[second], slots[second].Addr())
	waitMembers(t, slots, 3)
}

// census returns how many slots answer, and which one leads.
func census(t *testing.T, slots []Slot) (answering, leader int) {
	t.Helper()
	leader = -1
	for i, s := range slots {
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{s.Addr()}, Logger: zap.NewNop()})
		if err != nil {
			t.Fatal(err)
		}
		resp, err := c.Status(soon(t), s.Addr())
		if err == nil && resp.Leader != 0 {
			answering++
			if resp.Leader == resp.Header.MemberId {
				leader = i
			}
		}
		c.Close()
	}
	return answering, leader
}

func waitMembers(t *testing.T, slots []Slot, n int) {
	t.Helper()
	poll.Until(t, fmt.Sprintf("%d members", n), func() bool {
		answering, leader := census(t, slots)
		return answering == n && leader >= 0
	})
}

func leaderOf(t *testing.T, slots []Slot) int {
	t.Helper()
	leader := -1
	poll.Until(t, "a leader", func() bool {
		_, leader = census(t, slots)
		return leader >= 0
	})
	return leader
}

// TestOneProcessHostsAll starts one process with a list of three slots, which
// are all on its machine.
func TestOneProcessHostsAll(t *testing.T) {
	need.CI(t)
	t.Parallel()
	oneProcessHostsAll(t)
}

func BenchmarkGoalOneProcessHostsAll(b *testing.B) { oneProcessHostsAll(b) }

func oneProcessHostsAll(t testing.TB) {
	list, dir := freeList(t, 3), t.TempDir()
	h := start(t, list, dir, "")
	c := connect(t, list)
	create(t, c, "/p", coord.Persistent)
	for slot := range strings.SplitSeq(list, ",") {
		poll.Until(t, "hosting "+slot, func() bool { return hosting(nil, slot) })
	}
	c.Close()
	began := time.Now()
	h.Stop()
	goal.Time(t, "a process with three slots stops", time.Since(began), 10*time.Second)
}

// TestNotHosting starts processes that are only clients.
func TestNotHosting(t *testing.T) {
	t.Parallel()
	for name, config := range map[string]Config{
		"flag":          {Slots: parse(t, "127.0.0.1:2379"), Dir: t.TempDir(), SlotFlag: SlotNone},
		"other machine": {Slots: parse(t, "192.0.2.1:2379"), Dir: t.TempDir()},
		"no permission": {Slots: parse(t, freeList(t, 1)), Dir: "/sys/jubatus"},
	} {
		config.Logger = quiet()
		h, err := Start(t.Context(), config)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if h.Local() != "" {
			t.Errorf("%s: hosts %s", name, h.Local())
		}
		h.Stop()
	}
}

// TestPortTaken starts a host while another etcd has the slot's port. The
// process is only a client then, and hosts the slot once the port is free.
func TestPortTaken(t *testing.T) {
	t.Parallel()
	list := freeList(t, 1)
	other := spawn(t, list, t.TempDir(), list)
	other.expect(t, "hosting")
	start(t, list, t.TempDir(), "")
	c := connect(t, list)
	create(t, c, "/p", coord.Persistent)
	other.stop()
	poll.Until(t, "hosting", func() bool { return hosting(nil, list) })
}

// TestClientsOfHandOver calls the ensemble while processes take over its only
// slot.
func TestClientsOfHandOver(t *testing.T) {
	t.Parallel()
	list, dir := freeList(t, 1), t.TempDir()
	h := start(t, list, dir, "")
	c := connect(t, list)
	create(t, c, "/n", coord.Persistent)
	end := make(chan struct{})
	var wg sync.WaitGroup
	var calls int
	var slowest time.Duration
	wg.Go(func() {
		for {
			select {
			case <-end:
				return
			default:
			}
			began := time.Now()
			if _, err := c.Set(soon(t), "/n", []byte("x")); err != nil {
				t.Error(err)
				return
			}
			slowest = max(slowest, time.Since(began))
			calls++
		}
	})
	sequence := make(map[string]bool)
	for range 3 {
		next := start(t, list, dir, "")
		h.Stop()
		h = next
		path, err := c.Create(soon(t), "/lock/wlock_", nil, coord.Sequential)
		if err != nil || sequence[path] {
			t.Errorf("create: %s, %v", path, err)
		}
		sequence[path] = true
	}
	close(end)
	wg.Wait()
	names, err := c.Children(soon(t), "/lock")
	if err != nil || len(names) != 3 {
		t.Errorf("nodes of three calls: %v, %v", names, err)
	}
	n, err := c.Get(soon(t), "/n")
	if err != nil || n.Version < int64(calls) {
		t.Errorf("%d calls set it %d times, %v", calls, n.Version, err)
	}
	t.Logf("%d calls, slowest %v", calls, slowest)
}
