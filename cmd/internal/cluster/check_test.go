package cluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/backup"
	"github.com/jubatus/jubatus-go/internal/manifest"
)

var (
	serverA = manifest.Server{Identity: coord.Identity{Host: "10.0.0.1", Port: 9199}, ID: "a", Disk: true}
	serverB = manifest.Server{Identity: coord.Identity{Host: "10.0.0.2", Port: 9199}, ID: "b", Disk: true}
)

const addrA, addrB = "10.0.0.1:9199", "10.0.0.2:9199"

// healthy returns a cluster in which two servers serve.
func healthy() observation {
	status := func(id string) answer {
		return answer{status: map[string]string{"lifecycle": "serving", "server_id": id, "mixer": "linear_mixer", "state": "/my state"}}
	}
	return observation{
		cluster:    backup.Cluster{Type: "classifier", Name: "my spam"},
		manifest:   manifest.Manifest{Roster: roster{"a": serverA.Member(), "b": serverB.Member()}},
		registered: manifest.Servers{serverA, serverB},
		actives:    []coord.Identity{serverA.Identity, serverB.Identity},
		answers:    map[string]answer{addrA: status("a"), addrB: status("b")},
	}
}

func TestDiagnose(t *testing.T) {
	type change func(o *observation)
	set := func(key, value string) change { return func(o *observation) { o.answers[addrB].status[key] = value } }
	var (
		inactive     change = func(o *observation) { o.actives = o.actives[:1] }
		unregistered change = func(o *observation) { o.actives, o.registered = o.actives[:1], o.registered[:1] }
		silent       change = func(o *observation) { o.answers[addrB] = answer{err: errors.New("timeout")} }
		legacy       change = func(o *observation) { o.manifest = manifest.Manifest{Legacy: true} }
		noneActive   change = func(o *observation) { o.actives = nil }
		withoutA     change = func(o *observation) { o.registered = o.registered[1:]; delete(o.answers, addrA) }
		noServers    change = func(o *observation) { o.registered, o.actives, o.manifest.Roster = nil, nil, nil }
		oldProxy     change = func(o *observation) { o.outdated = []string{"10.0.0.3:9000"} }
		oldServer    change = func(o *observation) {
			o.registered[1].ID, o.outdated = "", []string{addrB}
			delete(o.answers[addrB].status, "lifecycle")
		}
		pushMixer change = func(o *observation) {
			for _, a := range o.answers {
				a.status["mixer"] = "random_mixer"
			}
		}
		noDisk change = func(o *observation) { o.manifest.Roster["b"] = manifest.Member{Address: addrB} }
	)
	joining, stuck := set("lifecycle", "joining"), set("lifecycle_reason", "start one server with --accept_loss")
	const forgetB = "jubatus cluster forget 'classifier/my spam' b"
	type want struct{ what, do string }
	for name, test := range map[string]struct {
		changes []change
		want    []want
	}{
		"healthy":                 {},
		"only a configuration":    {[]change{legacy, noServers, oldProxy}, nil},
		"empty roster":            {[]change{noServers}, nil},
		"away":                    {[]change{unregistered, silent}, []want{{"the server b, last at " + addrB + ", is away", forgetB}}},
		"away, address reused":    {[]change{unregistered, set("server_id", "c")}, []want{{"is away", forgetB}}},
		"gone without a disk":     {[]change{unregistered, silent, noDisk}, nil},
		"restoring, unregistered": {[]change{unregistered, set("lifecycle", "restoring"), set("lifecycle_reason", "40 %")}, []want{{addrB + " is restoring: 40 %", "wait"}}},
		"without a session":       {[]change{unregistered}, []want{{"has no coordination session", "network"}}},
		"joining":                 {[]change{inactive, joining}, []want{{addrB + " is joining", "wait"}}},
		"restoring":               {[]change{inactive, set("lifecycle", "restoring"), set("state_error", "restoring")}, []want{{"is restoring", "wait"}}},
		"leaving":                 {[]change{inactive, set("lifecycle", "leaving")}, []want{{"is leaving", "wait"}}},
		"stuck": {[]change{withoutA, noneActive, joining, stuck}, []want{
			{addrB + " does not serve", "jubatus cluster forget --accept_loss 'classifier/my spam'"}, {"the server a", "forget"},
		}},
		"behind an active server": {[]change{inactive, joining, stuck}, []want{{"does not serve", "wait until"}}},
		"unreachable":             {[]change{silent}, []want{{addrB + " is registered, but does not answer: timeout", "log"}}},
		"full disk":               {[]change{set("state_error", "no space")}, []want{{"cannot write its state directory, and refuses updates: no space", "'/my state'"}}},
		"old server":              {[]change{legacy, oldServer}, []want{{"the server " + addrB + " runs an earlier release, so", "-s jubaclassifier -t classifier -n 'my spam'"}}},
		"earlier release":         {[]change{set("program_version", "1.2.0")}, []want{{"the server " + addrB + " runs an earlier release", "-c restart"}}},
		"earlier, no manifests":   {[]change{legacy, oldServer, set("program_version", "1.2.0")}, []want{{"earlier release, so", "-c restart"}}},
		"later release":           {[]change{set("program_version", "1.100.0")}, nil},
		"old server, inactive":    {[]change{legacy, oldServer, inactive}, []want{{"not active", "log"}, {"earlier release", "restart"}}},
		"old proxy":               {[]change{legacy, oldProxy}, []want{{"the proxy 10.0.0.3:9000 runs an earlier release, so", "restart"}}},
		"old proxy, manifest":     {[]change{oldProxy}, []want{{"does not support the cluster's manifest", "restart"}}},
		"push mixer":              {[]change{legacy, oldServer, pushMixer}, nil},
		"unreadable": {
			[]change{oldProxy, func(o *observation) { o.manifest, o.unreadable = manifest.Manifest{}, errors.New("version 2") }},
			[]want{{"version 2", "release"}},
		},
	} {
		o := healthy()
		for _, c := range test.changes {
			c(&o)
		}
		got := diagnose([]observation{healthy(), o})
		if !slices.EqualFunc(got, test.want, func(f finding, w want) bool {
			return strings.HasPrefix(f.What, "classifier/my spam: ") && strings.Contains(f.What, w.what) && strings.Contains(f.Do, w.do)
		}) {
			t.Errorf("%s: got %v, want %q", name, got, test.want)
		}
	}
}

// Only problems that last are reported, and a healthy cluster is examined once.
func TestLasting(t *testing.T) {
	for name, test := range map[string]struct {
		addrs func(elapsed time.Duration) []string
		want  []string
		most  time.Duration
	}{
		"healthy":   {func(time.Duration) []string { return nil }, nil, 0},
		"permanent": {func(time.Duration) []string { return []string{addrA} }, []string{addrA}, settleTime + pollPeriod},
		"rolling restart": {func(d time.Duration) []string {
			return []string{[]string{addrA, addrB}[int(d/time.Second)%2]}
		}, nil, time.Second + pollPeriod},
		"one of two ends": {func(d time.Duration) []string {
			return []string{addrA, addrB}[min(d/time.Second, 1):]
		}, []string{addrB}, settleTime + pollPeriod},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				got, err := lasting(t.Context(), func(context.Context) (all []finding, _ error) {
					for _, addr := range test.addrs(time.Since(start)) {
						all = append(all, finding{subject: subject{addr: addr}})
					}
					return all, nil
				})
				same := slices.EqualFunc(got, test.want, func(f finding, addr string) bool { return f.subject.addr == addr })
				if !same || err != nil || time.Since(start) > test.most {
					t.Errorf("after %v: %v, %v", time.Since(start), got, err)
				}
			})
		})
	}
}

// Servers that hang are waited for together, and a service without a majority ends the observation.
func TestObserveIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, fake := newStore(t, healthy().manifest, serverA)
		hang := func(ctx context.Context, _, _ string) answer { <-ctx.Done(); return answer{err: ctx.Err()} }
		start := time.Now()
		all, err := observe(t.Context(), s.Coordinator, hang)
		if got := diagnose(all); err != nil || len(got) != 2 || len(all[0].answers) != 2 || time.Since(start) != statusLimit {
			t.Errorf("after %v: %v, %v", time.Since(start), got, err)
		}
		fake.Stop()
		start = time.Now()
		if _, err := observe(t.Context(), s.Coordinator, hang); err == nil || time.Since(start) > recordLimit {
			t.Errorf("after %v: %v", time.Since(start), err)
		}
	})
}
