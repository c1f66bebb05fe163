package health

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// healthy returns the facts of a model with a server on the machine of each letter. Their ids are 0, 1 and so on.
func healthy(machines string) (f Facts) {
	f.Manifest.Roster = map[string]manifest.Member{}
	for i, machine := range machines {
		server := coord.Identity{Host: string(machine), Port: 9199 + i}
		r := Report{Server: server, ID: fmt.Sprint(i), Machine: string(machine), Unreachable: map[string]string{}}
		f.Manifest.Roster[r.ID] = manifest.Member{Address: server.Addr(), Disk: true}
		f.Reports = append(f.Reports, r)
		f.Registered = append(f.Registered, server)
		f.Active = append(f.Active, server)
	}
	return f
}

func without(list []coord.Identity, server coord.Identity) []coord.Identity {
	return slices.DeleteFunc(slices.Clone(list), func(id coord.Identity) bool { return id == server })
}

// with returns the facts after some events, such as "0>1" if server 0 cannot reach server 1, or "2hung".
func (f Facts) with(events string) Facts {
	f.Reports = slices.Clone(f.Reports)
	for event := range strings.FieldsSeq(events) {
		i := slices.IndexFunc(f.Reports, func(r Report) bool { return r.ID == event[:1] })
		r := &f.Reports[i]
		switch what := event[1:]; what {
		case "hung", "slow":
			r.Disk = Disk(what)
		case "inactive":
			f.Active = without(f.Active, r.Server)
		case "standby":
			r.Standby = true
			f.Active = without(f.Active, r.Server)
		case "withdrawn":
			r.Withdrawn = "a fault"
			f.Active = without(f.Active, r.Server)
			f.Registered = without(f.Registered, r.Server)
		case "forgotten":
			f.Manifest = f.Manifest.Forget(r.ID)
		case "held":
			f.Manifest.Hold = "a file"
		case "silent":
			f.Reports = slices.Delete(f.Reports, i, i+1)
		default:
			r.Unreachable[f.Manifest.Roster[what[1:]].Address] = "no answer"
		}
	}
	return f
}

// withdrawing returns the ids of the registered servers that have a cause.
func (f Facts) withdrawing() (ids string) {
	for _, r := range f.Reports {
		if r.Withdrawn == "" && f.Cause(r) != "" {
			ids += r.ID
		}
	}
	return ids
}

func TestCause(t *testing.T) {
	for _, test := range []struct{ name, machines, events, want string }{
		{"no fault", "abc", "", ""},
		{"a hung disk", "abc", "0hung", "0"},
		{"a slow disk", "abc", "0slow", ""},
		{"another disk is slow, too", "abc", "0hung 1slow", ""},
		{"one of two disks", "ab", "0hung", "0"},
		{"the only server", "a", "0hung", ""},
		{"the only active server", "abc", "0hung 1inactive 2inactive", ""},
		{"the others have restarted", "abc", "0hung 1standby 2standby", "0"},
		{"all have restarted", "abc", "1>0 2>0 0standby 1standby 2standby", "0"},
		{"one of the others has the model", "abc", "0hung 1standby 2inactive", "0"},
		{"one server of a laptop", "aaa", "1hung", "1"},
		{"closed ports", "abc", "1>0 2>0", "0"},
		{"no outbound connections", "abc", "0>1 0>2", "0"},
		{"a broken link", "abc", "0>1 1>0", "1"},
		{"a one-way link", "abc", "1>0", "0"},
		{"a broken link without a third machine", "ab", "0>1 1>0", ""},
		{"all ports are closed", "abc", "0>1 1>2 2>0", ""},
		{"all servers of a machine", "aabc", "2>0 2>1 3>0 3>1", "01"},
		{"the second server of a machine", "aabc", "2>0 2>1 0withdrawn", "1"},
		{"one server has no descriptors", "aabc", "0>1 0>2 0>3 1>0 2>0 3>0", "0"},
		{"a dead server", "abc", "0>2 1>2 2silent", ""},
		{"a server that does not report", "abc", "0hung 2silent", ""},
		{"another machine has withdrawn", "abcde", "0hung 1withdrawn", ""},
		{"one of three is away", "abc", "0hung 1withdrawn 1silent", ""},
		{"one of five is away", "abcde", "0hung 1withdrawn 1silent", "0"},
	} {
		if got := healthy(test.machines).with(test.events).withdrawing(); got != test.want {
			t.Errorf("%s: the servers %q withdraw, want %q", test.name, got, test.want)
		}
	}
}

// No server withdraws if the others lack some of its rows, or if the cluster has no manifest.
func TestCauseDependsOnTheManifest(t *testing.T) {
	for name, test := range map[string]struct {
		change func(manifest.Manifest) manifest.Manifest
		want   string
	}{
		"two copies":  {func(m manifest.Manifest) manifest.Manifest { return m.Found(2) }, "0"},
		"one copy":    {func(m manifest.Manifest) manifest.Manifest { return m.Found(1) }, ""},
		"no manifest": {func(manifest.Manifest) manifest.Manifest { return manifest.Manifest{Legacy: true} }, ""},
	} {
		f := healthy("abc").with("0hung")
		f.Manifest = test.change(f.Manifest)
		if got := f.withdrawing(); got != test.want {
			t.Errorf("%s: the servers %q withdraw, want %q", name, got, test.want)
		}
	}
}

// A server without a fault stays, even if another server of its machine withdraws.
func TestServerWithoutAFaultStays(t *testing.T) {
	if got := healthy("aabc").with("0hung").withdrawing(); got != "0" {
		t.Errorf("the servers %q withdraw", got)
	}
}

func TestPersists(t *testing.T) {
	for events, want := range map[string]bool{
		"":        false,
		"0slow":   true,
		"1>0":     true,
		"0>1":     true,
		"1hung":   false,
		"0>1 2>1": false, // the ports of server 1 are closed now
	} {
		f := healthy("abc").with("0withdrawn " + events)
		if got := f.Persists(f.Reports[0]); got != want {
			t.Errorf("%q: got %t, want %t", events, got, want)
		}
	}
}

func TestNeeds(t *testing.T) {
	for events, want := range map[string]bool{
		"":                                      false,
		"1inactive":                             false,
		"1inactive 2inactive":                   true,
		"1inactive 2inactive 0forgotten":        false,
		"1inactive 2inactive 0held":             false,
		"1inactive 2standby":                    false,
		"1inactive 2standby 2hung":              true,
		"1inactive 2standby 2withdrawn":         true,
		"1withdrawn 1silent 2withdrawn 2silent": true,
	} {
		f := healthy("abc").with("0hung 0standby 0withdrawn " + events)
		if got := f.Needs(f.Reports[0]); got != want {
			t.Errorf("%q: got %t, want %t", events, got, want)
		}
	}
}

// TestModelOfWithdrawal tries every set of faults of three servers, both before and after one of them has withdrawn.
// That one may not have published its new report yet.
func TestModelOfWithdrawal(t *testing.T) {
	sets := []string{""}
	for _, fault := range strings.Fields("0>1 0>2 1>0 1>2 2>0 2>1 0hung 1hung 2hung") {
		for _, set := range sets {
			sets = append(sets, set+" "+fault)
		}
	}

	for _, machines := range []string{"abc", "aaa"} {
		for _, set := range sets {
			first := healthy(machines).with(set).withdrawing()
			curable := set != "" && strings.ContainsFunc("012", func(id rune) bool { return explains(set, string(id)) })
			if len(first) > 1 || curable != (first != "") || !explains(set, first) {
				t.Errorf("%s,%s: the servers %q withdraw", machines, set, first)
			}

			for _, id := range []string{"0", "1", "2"} {
				after := healthy(machines).with(set + " " + id + "withdrawn")
				if second := after.withdrawing() + after.with(id+"silent").withdrawing(); second != "" {
					t.Errorf("%s,%s: the server %s withdraws after %s", machines, set, second, id)
				}
				if id == first && !after.Persists(after.Reports[id[0]-'0']) {
					t.Errorf("%s,%s: the server %s returns although nothing has changed", machines, set, id)
				}
			}
		}
	}
}

// explains reports whether a server is part of all faults in a set.
func explains(set, id string) bool {
	return !slices.ContainsFunc(strings.Fields(set), func(fault string) bool { return !strings.Contains(fault, id) })
}

func TestTiming(t *testing.T) {
	var timing Timing
	now := time.Unix(0, 0)
	secondsUntil := func(due func() bool) (seconds int) {
		for ; !due(); seconds++ {
			now = now.Add(time.Second)
		}
		return seconds
	}

	for i := range 10 {
		now = now.Add(time.Second)
		if timing.ShouldWithdraw(i%3 != 0, now) {
			t.Fatal("a server withdraws for faults of one second")
		}
	}

	for i, want := range []int{5, 10, 20, 40, 80, 160, 160, 5} {
		if want == 5 {
			now = now.Add(relapseTime)
		}
		if got := secondsUntil(func() bool { return timing.ShouldWithdraw(true, now) }); got != 2 {
			t.Errorf("withdrawal %d comes after %d seconds, want 2", i, got)
		}
		timing.Withdrew(now)

		if got := secondsUntil(func() bool { return timing.ShouldRejoin(false, false, now) }); got != want {
			t.Errorf("return %d comes after %d seconds, want %d", i, got, want)
		}
		timing.Rejoined(now)
	}
}

// A server that the model needs returns before its fault has ended.
func TestNeededServerReturnsEarly(t *testing.T) {
	for _, needed := range []bool{false, true} {
		var timing Timing
		now := time.Unix(0, 0)
		timing.Withdrew(now)

		if timing.ShouldRejoin(true, needed, now) {
			t.Errorf("needed: %t: the server returns at once", needed)
		}
		if got := timing.ShouldRejoin(true, needed, now.Add(confirmTime)); got != needed {
			t.Errorf("needed: %t: ShouldRejoin is %t", needed, got)
		}
	}
}

// A registered server that has not reported yet may have a fault of its own, so no other one withdraws before it has.
func TestNoWithdrawalBeforeAllReports(t *testing.T) {
	if got := healthy("abcde").with("0hung 4silent").withdrawing(); got != "" {
		t.Errorf("the servers %q withdraw", got)
	}
}

// A withdrawn server is needed unless another one answers. Its own outdated registration does not count.
func TestNeedsAnotherServer(t *testing.T) {
	const alone = "0withdrawn 1inactive 2inactive"
	stillActive := healthy("abc").with(alone)
	stillActive.Active = []coord.Identity{stillActive.Reports[0].Server}
	diskless := healthy("abc").with(alone)
	diskless.Manifest = manifest.Manifest{}

	for name, test := range map[string]struct {
		facts Facts
		want  bool
	}{
		"it is still listed as active":  {stillActive, true},
		"no member has a disk":          {diskless, true},
		"an active one does not report": {healthy("abc").with("0withdrawn 1inactive 2silent"), false},
	} {
		if got := test.facts.Needs(test.facts.Reports[0]); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
