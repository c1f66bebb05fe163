package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	kinds "github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// In these scenarios, predictions wait for their labels on the host a, which fails.

// clickWindow is the label_timeout of their models.
const clickWindow = 90 * time.Second

// campaign is a cluster whose model learns the default label "no" for the predictions without a click.
type campaign struct {
	*schedule
	issuer *machine
}

// withCampaign runs f with one server on the host of each letter.
func withCampaign(t *testing.T, hosts string, f func(c campaign)) {
	withLabelConfig(t, hosts, `"default_label":"no",`, f)
}

func withLabelConfig(t *testing.T, hosts, members string, f func(c campaign)) {
	t.Parallel()
	nettest.Simulate(t, func(t *testing.T) {
		e := engineOf("classifier")
		e.configs[0] = fmt.Sprintf(`{"label_timeout":%v,%s"method":"perceptron",%s}`, clickWindow.Seconds(), members, converter)
		s := &schedule{world: newWorld(t, 0, e)}
		defer s.close()
		defer s.calls.Wait()

		s.machines = nil
		s.addServers(hosts)
		f(campaign{s, s.machines[0]})
	})
}

// view returns the ids of some new predictions of the issuer.
func (c campaign) view(n int) (ids []string) {
	c.t.Helper()
	for range n {
		var answer []any
		result, err := c.call(c.issuer.addr(), "predict", numbers("x"))
		check(c.t, err)
		check(c.t, msgpack.Unmarshal(result, &answer))
		ids = append(ids, answer[0].(string))
	}
	return ids
}

// click sends labels to a server or the proxy. Each must be answered within a second.
func (c campaign) click(addr string, ids ...string) {
	c.t.Helper()
	for _, id := range ids {
		began := time.Now()
		c.must(addr, "label", id, "yes")
		if took := time.Since(began); took > time.Second {
			c.t.Errorf("a label has taken %v", took)
		}
	}
}

// loseIssuer loses the host a, and then does what the manual says.
func (c campaign) loseIssuer() {
	c.absent = c.loseHost("a")
	c.removeAway()
}

// removeAway removes the servers that do not run from the roster, and leaves time to take over their predictions.
func (c campaign) removeAway() {
	time.Sleep(coordtest.FakeTimeout + time.Second)
	c.forgetAway()
}

// wantLearned lets all predictions expire, and then checks the model of each server.
func (c campaign) wantLearned(yes, no int64) {
	c.t.Helper()
	want := map[string]int64{"yes": yes, "no": no}
	maps.DeleteFunc(want, func(_ string, n int64) bool { return n == 0 })

	time.Sleep(2*clickWindow + 10*time.Second) // an heir may have younger predictions in front
	for _, m := range c.machines {
		if down(m) {
			continue
		}
		if got, _, err := c.counts(m.addr()); err != nil || !maps.Equal(got, want) {
			c.t.Errorf("%d has learned %v, %v, want %v", m.port, got, err, want)
		}
	}
}

// restartAll starts all servers that do not run, including those of a lost host that returns.
func (c campaign) restartAll() {
	c.machines = append(c.machines, c.absent...)
	c.absent = nil
	for _, m := range c.machines {
		if down(m) {
			c.start(m, c.service)
		}
	}
	time.Sleep(2 * coordtest.FakeTimeout)
}

func TestLabelsSurviveAPowerFailure(t *testing.T) {
	for _, hosts := range []string{"a", "abc"} {
		t.Run(hosts, func(t *testing.T) {
			withCampaign(t, hosts, func(c campaign) {
				c.click(proxyAddr, c.view(10)[:4]...)
				c.failPowerOfAll()
				c.restartAll()

				c.view(3)
				time.Sleep(time.Second)
				c.failPowerOfAll()
				c.restartAll()
				c.wantLearned(4, 9)
			})
		})
	}
}

// The power fails again and again while predictions expire.
func TestAPowerFailureRepeatsNoLesson(t *testing.T) {
	withCampaign(t, "a", func(c campaign) {
		const rounds = 5
		for range rounds {
			c.click(proxyAddr, c.view(4)[:2]...)
			time.Sleep(clickWindow + time.Duration(c.random.Int64N(int64(400*time.Millisecond))))
			c.failPowerOfAll()
			c.restartAll()
		}
		c.wantLearned(2*rounds, 2*rounds)
	})
}

func TestLabelsSurviveTheirMachine(t *testing.T) {
	// Each case begins when four of ten predictions have just been clicked. It gets the ids of the others.
	for title, test := range map[string]struct {
		continuation func(c campaign, open []string)
		yes, no      int64
	}{
		"it is lost at once": {func(c campaign, _ []string) { c.loseIssuer() }, 4, 6},
		"its heir gets a label": {func(c campaign, open []string) {
			c.loseIssuer()
			c.click(proxyAddr, open[0])
		}, 5, 5},
		"the last predictions are a second old": {func(c campaign, _ []string) {
			c.view(2)
			time.Sleep(time.Second)
			c.loseIssuer()
		}, 4, 8},
		"it has learned some": {func(c campaign, _ []string) {
			time.Sleep(clickWindow / 2)
			c.click(proxyAddr, c.view(2)[0])
			time.Sleep(clickWindow/2 + time.Second)
			c.loseIssuer()
		}, 5, 7},
		"it is removed long after the timeout": {func(c campaign, _ []string) {
			c.loseHost("a")
			time.Sleep(3 * clickWindow)
			c.removeAway()
		}, 4, 6},
		"it returns before it is removed": {func(c campaign, _ []string) {
			c.absent = c.loseHost("a")
			time.Sleep(3 * coordtest.FakeTimeout)
			c.restartAll()
		}, 4, 6},
		"it returns while they wait on its heir": {func(c campaign, _ []string) {
			c.loseIssuer()
			c.restartAll()
			c.click(proxyAddr, c.view(2)[0])
		}, 5, 7},
		"it returns when they are learned": {func(c campaign, _ []string) {
			c.loseIssuer()
			c.wantLearned(4, 6)
			c.restartAll()
		}, 4, 6},
		"it was only frozen": {func(c campaign, _ []string) {
			c.issuer.server.isolate(true)
			c.cutOff(c.issuer)
			c.removeAway()
			time.Sleep(2 * clickWindow)
			c.heal()
		}, 4, 6},
		"it is cut off when they expire": {func(c campaign, _ []string) {
			time.Sleep(time.Second)
			c.closePorts("a", dropping)
			c.cutOff(c.issuer)
			time.Sleep(2 * clickWindow)
			c.removeAway()
			c.heal()
		}, 4, 6},
		"its heir is lost, too": {func(c campaign, _ []string) {
			c.loseIssuer()
			c.loseHost("b")
			c.removeAway()
		}, 4, 6},
		"its holder was lost before": {func(c campaign, open []string) {
			c.loseHost("b")
			c.click(c.issuer.addr(), open[0])
			time.Sleep(2 * time.Second)
			c.loseIssuer()
		}, 5, 5},
		"it has restarted before": {func(c campaign, open []string) {
			c.kill(c.issuer)
			c.restartAll()
			c.click(proxyAddr, open[0])
			c.loseIssuer()
		}, 5, 5},
		"it is lost after a handover": {func(c campaign, _ []string) {
			c.must(c.issuer.addr(), wire.MethodHandOver, name)
			c.loseIssuer()
		}, 4, 6},
		"it leaves": {func(c campaign, _ []string) { c.end(c.issuer, nil) }, 4, 6},
		"the model was cleared": {func(c campaign, _ []string) {
			c.must(proxyAddr, "clear")
			time.Sleep(3 * time.Second)
			c.click(proxyAddr, c.view(3)[0])
			c.loseIssuer()
		}, 1, 2},
		"the model is cleared without it": {func(c campaign, _ []string) {
			c.absent = c.loseHost("a")
			time.Sleep(2 * coordtest.FakeTimeout)
			c.must(proxyAddr, "clear")
			time.Sleep(coordtest.FakeTimeout)
			c.restartAll()
		}, 0, 0},
		"a model was loaded": {func(c campaign, _ []string) {
			c.must(proxyAddr, "save", nightly)
			c.must(proxyAddr, "load", nightly)
			c.loseIssuer()
		}, 4, 6},
		"a model is loaded without it": {func(c campaign, _ []string) {
			c.must(proxyAddr, "save", nightly)
			c.absent = c.loseHost("a")
			time.Sleep(2 * coordtest.FakeTimeout)
			c.must(proxyAddr, "load", nightly)
			time.Sleep(coordtest.FakeTimeout)
			c.restartAll()
		}, 4, 6},
		"it answers no label alone": {func(c campaign, open []string) {
			time.Sleep(time.Second)
			c.closePorts("a", dropping)
			if _, err := c.call(c.issuer.addr(), "label", open[0], "yes"); err == nil {
				c.t.Error("a label is answered with one copy")
			}
			if _, err := c.call(c.issuer.addr(), "label", open[1], "yes"); !kinds.Has(err, kinds.ReadOnly) {
				c.t.Errorf("the next label is not refused: %v", err)
			}
			c.loseIssuer()
			c.click(proxyAddr, open[:2]...)
		}, 6, 4},
		"the disk of its holder hangs": {func(c campaign, open []string) {
			c.hangDisks("b")
			c.click(c.issuer.addr(), open[:3]...)
			c.absent = c.loseHost("a")
			c.heal()
			c.removeAway()
		}, 7, 3},

		// A holder that has restarted cannot tell whether its mirror has all labels.
		"the power fails everywhere": {func(c campaign, _ []string) {
			c.failPowerOfAll()
			c.loseHost("a")
			c.restartAll()
			c.removeAway()
		}, 4, 0},
	} {
		t.Run(title, func(t *testing.T) {
			withCampaign(t, "abc", func(c campaign) {
				ids := c.view(10)
				c.click(c.issuer.addr(), ids[:4]...)
				test.continuation(c, ids[4:])
				c.wantLearned(test.yes, test.no)
			})
		})
	}
}

func TestPredictionsWithoutADefaultSurviveTheirMachine(t *testing.T) {
	withLabelConfig(t, "abc", "", func(c campaign) {
		ids := c.view(3)
		c.click(c.issuer.addr(), ids[0])
		c.loseIssuer()

		if _, err := c.call(proxyAddr, "label", ids[0], "yes"); err == nil {
			c.t.Error("a prediction takes a second label")
		}
		c.click(proxyAddr, ids[1])
		c.wantLearned(2, 0)
	})
}

// Neither the disks nor the owner's record change while predictions only wait.
func TestWaitingWritesNothing(t *testing.T) {
	withCampaign(t, "ab", func(c campaign) {
		state := func() (text string) {
			for _, m := range c.machines {
				files, err := filepath.Glob(filepath.Join(m.folder, "servers", "*", "waiting*", "*"))
				check(c.t, err)
				mirrored, err := filepath.Glob(filepath.Join(m.folder, "servers", "*", "waiting-mirrors", "*", "*", "*"))
				check(c.t, err)
				for _, path := range append(files, mirrored...) {
					info, err := os.Stat(path)
					check(c.t, err)
					text += fmt.Sprintln(path, info.Size(), info.ModTime())
				}
			}

			records, err := c.admin.List(c.t.Context(), coord.ClusterPath(c.engine.typ, name)+"/mirrors", nil)
			if err != nil || len(records) != 1 {
				c.t.Fatalf("the records are %v, %v", records, err)
			}
			return text + fmt.Sprint(records)
		}

		c.click(proxyAddr, c.view(2)[0])
		time.Sleep(2 * time.Second)
		before := state()
		time.Sleep(clickWindow / 2)
		if after := state(); after != before {
			c.t.Errorf("before:\n%s\nafter:\n%s", before, after)
		}
	})
}

func TestMirrorsAreRemoved(t *testing.T) {
	withCampaign(t, "abc", func(c campaign) {
		c.view(3)
		time.Sleep(time.Second)
		holder := c.machines[1]
		mirrors := func() int {
			folders, err := os.ReadDir(filepath.Join(holder.folder, "servers", fmt.Sprint("127.0.0.1_", holder.port), "waiting-mirrors"))
			check(c.t, err)
			return len(folders)
		}
		if n := mirrors(); n != 1 {
			c.t.Fatalf("the holder has %d mirrors", n)
		}

		c.kill(holder)
		time.Sleep(2 * time.Second)
		c.restartAll()
		if n := mirrors(); n != 0 {
			c.t.Errorf("the former holder has %d mirrors", n)
		}
		c.wantLearned(0, 3)
	})
}

// Each label has a name of its own, so the model shows how often it has learned it. Predictions expire all the time.
func TestLabelsCountOnceInSchedules(t *testing.T) {
	for seed := range seeds(2, 40) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			withCampaign(t, "abc", func(c campaign) {
				c.random = rand.New(rand.NewPCG(seed, 3))
				clicked := clicks{}
				unclicked := int64(0)
				for range 12 {
					if m := c.pick(up); m != nil {
						unclicked += c.offer(m, clicked)
					}
					c.disturbCampaign(clicked)
					time.Sleep(time.Duration(c.random.Int64N(int64(clickWindow / 3))))
				}

				c.heal()
				c.restartAll()
				time.Sleep(3 * clickWindow)
				got, _, err := c.counts(proxyAddr)
				check(c.t, err)
				for label, click := range clicked {
					if got[label] > 1 || click.mustCount && got[label] == 0 {
						c.t.Errorf("%s counts %d times", label, got[label])
					}
				}
				if got["no"] > unclicked {
					c.t.Errorf("%d predictions have got the default label, but only %d had no other one", got["no"], unclicked)
				}
			})
		})
	}
}

// clicks are the labels of a schedule, by their names.
type clicks map[string]*click

type click struct {
	expires   time.Time
	mustCount bool
}

// excuseLessons is called when a host is lost. A label is on one machine only in the moment in which it is learned, so
// that it cannot count twice; see docs/internals/evaluation.md.
func (all clicks) excuseLessons() {
	const learning = 300 * time.Millisecond // a server looks for expired predictions four times a second
	for _, c := range all {
		if overdue := time.Since(c.expires); overdue > 0 && overdue < learning {
			c.mustCount = false
		}
	}
}

// offer lets a server make two predictions, and labels one. It returns how many may get the default label.
func (c campaign) offer(m *machine, clicked clicks) (unclicked int64) {
	c.call(m.addr(), "predict", numbers("x")) //nolint:errcheck // it may get the default label in any case

	var answer []any
	expires := time.Now().Add(clickWindow)
	result, err := c.call(m.addr(), "predict", numbers("x"))
	if err != nil {
		return 2
	}
	check(c.t, msgpack.Unmarshal(result, &answer))

	label := fmt.Sprint("click", len(clicked))
	_, err = c.call(m.addr(), "label", answer[0], label)
	c.note("%s at %d: %s", label, m.port, outcome(err))
	clicked[label] = &click{expires: expires, mustCount: err == nil}
	if err != nil {
		return 2
	}
	return 1
}

// disturbCampaign causes one fault, and ends it.
func (c campaign) disturbCampaign(clicked clicks) {
	m := c.machines[c.random.IntN(len(c.machines))]
	switch c.random.IntN(6) {
	case 0:
		c.failPower(m.host)
	case 1:
		c.failPowerOfAll()
	case 2:
		c.note("retire %d", m.port)
		if up(m) {
			c.end(m, nil)
		}
	case 3:
		c.note("close the ports of %s", m.host)
		c.closePorts(m.host, dropping)
		time.Sleep(coordtest.FakeTimeout)
	case 4:
		c.note("stop the coordination service")
		c.service.Stop()
		time.Sleep(coordtest.FakeTimeout)
	case 5:
		clicked.excuseLessons()
		c.absent = c.loseHost(m.host)
		c.removeAway()
	}
	c.heal()
	c.restartAll()
}
