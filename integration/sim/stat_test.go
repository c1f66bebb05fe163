package sim

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/daemon"
)

// The starter of stat: each update has a key of its own, which can be removed again.
func init() {
	engines = append(engines, engine{
		typ: "stat", variant: "starter", keyed: true,
		configs:  starters("stat", `{"edition":2,"window_size":64}`),
		updates:  []kind{by(owned, "push", func(id string) []any { return []any{id, 1.0} })},
		deletion: by(owned, "remove_key", just),
		read: eachKey("\x00", func(_ client, get getter, id string) (int64, error) {
			count, err := get("count", id)
			n, _ := count.(int64)
			return n, err
		}),
	})
}

// pushes has the values that a scenario has pushed to each key of stat, and that have not been removed.
type pushes struct {
	*schedule
	values map[string][]float64
	next   float64
}

const (
	statKeys = 12
	// statWindow is the window_size of the starter.
	statWindow = 128
)

// withStat runs f with servers of a configuration of stat on the hosts of some letters. before, unless it is nil,
// prepares the world before they start.
func withStat(t *testing.T, config, hosts string, f func(p *pushes)) {
	t.Parallel()
	nettest.Simulate(t, func(t *testing.T) {
		e := engineOf("stat/starter")
		e.configs[0] = cmp.Or(config, e.configs[0])
		s := &schedule{world: newWorld(t, 0, e)}
		defer s.close()
		s.machines = nil
		s.addServers(hosts)
		f(&pushes{schedule: s, values: map[string][]float64{}})
	})
}

// push adds n values to each key through the proxy. All values differ.
func (p *pushes) push(n int) {
	p.t.Helper()
	for i := range n * statKeys {
		p.pushAt(proxyAddr, fmt.Sprint("key", i%statKeys))
	}
}

func (p *pushes) pushAt(addr, key string) {
	p.t.Helper()
	p.next++
	p.must(addr, "push", key, p.next)
	p.values[key] = append(p.values[key], p.next)
}

func (p *pushes) remove(key string) {
	p.t.Helper()
	if removed := p.read("remove_key", key); removed != true {
		p.t.Errorf("remove_key returns %v for %s", removed, key)
	}
	p.values[key] = nil
}

func (p *pushes) read(method, key string) goldentest.Value {
	p.t.Helper()
	value, err := p.at(proxyAddr).get(method, key)
	check(p.t, err)
	return value
}

func (p *pushes) window(key string) []float64 {
	return p.values[key][max(len(p.values[key])-statWindow, 0):]
}

// isAt reports whether the server or proxy at an address has exactly the window of a key.
func (p *pushes) isAt(addr, key string) bool {
	window, sum := p.window(key), 0.0
	for _, value := range window {
		sum += value
	}
	gotCount, _ := p.at(addr).get("count", key)
	gotSum, _ := p.at(addr).get("sum", key)
	return gotCount == int64(len(window)) && (len(window) == 0 || gotSum == sum)
}

// wantAnswers demands that the proxy answers with the window of each key.
func (p *pushes) wantAnswers(when string) {
	p.t.Helper()
	for key, values := range p.values {
		if !p.isAt(proxyAddr, key) {
			p.t.Fatalf("%s, %s has %v values, or others than the latest of %v", when, key, p.read("count", key), values)
		}
	}
}

// wantCopies waits for the servers to settle. It demands that n of them have each window, that no other has any of its
// values, and that the entropy counts each key once.
func (p *pushes) wantCopies(when string, n int) {
	p.t.Helper()
	time.Sleep(15 * time.Second)
	p.wantAnswers(when)

	total, weighted := 0.0, 0.0
	for key := range p.values {
		var whole, some int
		for _, m := range p.machines {
			if !up(m) {
				continue
			}
			if count, _ := p.at(m.addr()).get("count", key); count != int64(0) {
				some++
			}
			if p.isAt(m.addr(), key) {
				whole++
			}
		}
		size := float64(len(p.window(key)))
		if size == 0 && some > 0 || size > 0 && (whole != n || some != n) {
			p.t.Errorf("%s, %d servers have values of %s, and %d its window, want %d", when, some, key, whole, n)
		}
		total += size
		weighted += size * math.Log(max(size, 1))
	}

	p.must(p.pick(up).addr(), "do_mix")
	want := math.Log(total) - weighted/total
	if got := p.read("entropy", "any").(float64); math.Abs(got-want) > 1e-9 {
		p.t.Errorf("%s, the entropy is %v, want %v", when, got, want)
	}
}

func TestStatSurvivesLostHosts(t *testing.T) {
	withStat(t, "", "abbc", func(p *pushes) {
		p.push(3)
		p.pushAt(proxyAddr, "rare")
		p.killHost("b")
		p.wantAnswers("at once")
		p.push(2)

		time.Sleep(2 * coordtest.FakeTimeout)
		p.forgetAway()
		p.wantCopies("after the host is forgotten", 2)
		p.killHost("a")
		p.wantAnswers("after the next loss")
	})
}

// Each owner of a key misses other pushes, so neither a count nor the window of one of them would do.
func TestOwnersOfStatTakeTurns(t *testing.T) {
	withStat(t, "", "abc", func(p *pushes) {
		p.push(statWindow - 10)
		for i, m := range p.machines {
			p.kill(m)
			p.push(4)
			p.remove(fmt.Sprint("key", i))
			p.remove(fmt.Sprint("key", i+3))
			p.pushAt(proxyAddr, fmt.Sprint("key", i))
			p.wantAnswers("while a server is away")

			time.Sleep(2 * coordtest.FakeTimeout)
			p.start(m, p.service)
			p.push(1)
			p.wantAnswers("while it returns")
			time.Sleep(time.Second)
		}
		p.wantCopies("in the end", 2)

		p.killAll()
		time.Sleep(2 * coordtest.FakeTimeout)
		for _, m := range p.machines {
			p.start(m, p.service)
		}
		p.wantCopies("after a replay", 2)
	})
}

func TestStatIsScaled(t *testing.T) {
	withStat(t, "", "a", func(p *pushes) {
		p.push(3)
		p.pushAt(proxyAddr, "rare")
		p.calls.Go(func() { p.addServers("bcd") })
		for range 30 {
			p.push(1)
			time.Sleep(100 * time.Millisecond)
		}
		p.calls.Wait()
		p.wantCopies("with four servers", 2)

		p.end(p.machines[0], nil)
		p.push(1)
		p.end(p.machines[1], nil)
		p.wantCopies("with two others", 2)
	})
}

// The owners collect what a client has given to any server directly.
func TestDirectPushesReachTheOwners(t *testing.T) {
	withStat(t, "", "abc", func(p *pushes) {
		for _, m := range p.machines {
			time.Sleep(time.Millisecond)
			p.pushAt(m.addr(), "key")
		}
		p.crashAndRestart(p.machines[0])
		p.wantCopies("after a restart", 2)
	})
}

func TestBackupsOfStatHaveEachValueOnce(t *testing.T) {
	withStat(t, "", "abc", func(p *pushes) {
		p.push(3)
		p.must(proxyAddr, "save", "three")
		saved := maps.Clone(p.values)
		p.push(1)
		p.must(proxyAddr, "load", "three")
		p.values = saved
		p.wantCopies("after a load", 2)

		away := p.machines[0]
		p.kill(away)
		p.push(2)
		p.remove("key0")
		time.Sleep(2 * coordtest.FakeTimeout)
		backup, _, err := p.backUpTo(p.newFolder())
		check(p.t, err)

		p.start(away, p.service)
		time.Sleep(5 * time.Second)
		p.must(proxyAddr, "clear")
		check(p.t, p.loadNow(backup.file))
		p.push(1)
		p.wantCopies("after a backup without one server", 2)
	})
}

// keepOneCopy gives an empty model the ring of a stored one whose keys have one owner. A member that never runs keeps the
// servers from changing that, until release removes it.
func (p *pushes) keepOneCopy() (release func()) {
	absent := manifest.Server{Identity: coord.Identity{Host: "127.0.0.1", Port: 1}, ID: "absent", Disk: true}
	change := func(f func(manifest.Manifest, manifest.Servers) (manifest.Manifest, error)) {
		_, err := p.store().Update(p.t.Context(), f)
		check(p.t, err)
	}

	change(func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		return m.WithCopies(1).Admit(absent, registered), nil
	})
	time.Sleep(time.Second)
	return func() {
		change(func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
			return m.Forget(absent.ID), nil
		})
	}
}

func TestStoredStatGetsSecondCopies(t *testing.T) {
	withStat(t, "", "abc", func(p *pushes) {
		release := p.keepOneCopy()
		p.push(statWindow + 2)
		p.pushAt(proxyAddr, "rare")
		p.remove("key0")
		p.wantCopies("at first", 1)

		away := p.machines[0]
		p.end(away, daemon.ErrPause)
		release()
		time.Sleep(15 * time.Second)
		if copies := p.manifest().Ring.Copies; copies != 1 {
			p.t.Errorf("the ring has %d copies, although a server with only copies is away", copies)
		}

		p.start(away, p.service)
		for range 20 {
			p.push(1)
			p.wantAnswers("during the change")
			time.Sleep(100 * time.Millisecond)
		}
		p.wantCopies("afterwards", 2)
		p.killHost("b")
		p.wantAnswers("after a loss")
	})
}

// An owner at its limit takes a new key if the other owner has room for it, so both give the same answers.
func TestOwnersOfStatAgreeAtTheirLimit(t *testing.T) {
	const maxKeys = 5
	withStat(t, fmt.Sprintf(`{"edition":3,"window_size":%d,"max_keys":%d}`, statWindow, maxKeys), "abc", func(p *pushes) {
		for i := range 40 {
			key := fmt.Sprint("key", i)
			p.values[key] = nil
			if _, err := p.call(proxyAddr, "push", key, 1.0); err == nil {
				p.values[key] = []float64{1}
			} else if !strings.Contains(err.Error(), "max_keys") {
				p.t.Fatal(err)
			}
		}

		accepted := len(slices.Concat(slices.Collect(maps.Values(p.values))...))
		if accepted < 3*maxKeys || accepted > 2*3*maxKeys {
			p.t.Errorf("three servers have accepted %d keys", accepted)
		}
		p.wantCopies("at the limit", 2)
	})
}

// All keys of edition 1 share one window, so they cannot have copies.
func TestStatReturnsToOneCopyInEdition1(t *testing.T) {
	withStat(t, "", "abc", func(p *pushes) {
		p.push(1)
		p.stopCluster()
		p.engine.configs[0] = `{"window_size":1000}`
		p.configure(p.admin)
		for _, m := range p.machines {
			p.start(m, p.service)
		}
		time.Sleep(5 * time.Second)

		clear(p.values)
		p.push(2)
		p.wantCopies("in edition 1", 1)
	})
}
