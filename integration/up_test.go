package integration

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
)

// upOptions make certificates expire and members be replaced within the test.
var upOptions = []string{"--certificate_lifetime", "60s", "--replace_after", "6s"}

// nextMachine finds the command for the next machine in the output of "jubatus up".
var nextMachine = regexp.MustCompile(`jubatus up (--join \S+)`)

// startUp starts "jubatus up" on a machine.
func (m *machine) startUp(t testing.TB, options ...string) *process {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() {
			log, _ := os.ReadFile(filepath.Join(m.home(), "log"))
			t.Logf("%s:\n%s", m.ip, log[max(0, len(log)-6000):])
		}
	})
	return m.start(t, "jubatus", slices.Concat([]string{"up"}, upOptions, options)...)
}

// up runs "jubatus up" on a machine, and returns the options for the next one.
func (m *machine) up(t testing.TB, join ...string) (next []string) {
	t.Helper()
	p := m.startUp(t, join...)
	poll.Until(t, m.ip+" is up", func() bool {
		select {
		case <-p.done:
			t.Fatalf("jubatus up has ended:\n%s", p.out.String())
		default:
		}
		found := nextMachine.FindStringSubmatch(p.out.String())
		if found != nil {
			next = strings.Fields(found[1])
		}
		return found != nil
	})
	return next
}

// home is the directory of "jubatus up".
func (m *machine) home() string { return filepath.Join(m.dir, "jubatus", "up") }

func TestUp(t *testing.T) {
	need.System(t)
	need.Tools(t, "sh", "curl", "etcdctl")
	t.Parallel()
	if !ownNetwork(t) {
		return
	}
	x := startNetwork(t, 3)
	began := time.Now()
	join, used := x.machines[0].up(t), []string{}
	for _, m := range x.machines[1:] {
		join, used = m.up(t, join...), join
	}
	poll.Until(t, "three machines vote", func() bool { return len(x.machines[0].voters(t)) == 3 })
	t.Logf("three machines are a cluster after %.1f s", time.Since(began).Seconds())

	t.Run("Servers", x.learn)
	t.Run("Backup", x.backUp)
	t.Run("Etcdctl", func(t *testing.T) {
		line := regexp.MustCompile(`(?m)^etcdctl .*`).FindString(x.machines[1].run(t, "jubatus", "cert", "show"))
		if out := x.machines[1].run(t, "sh", "-c", line); !strings.Contains(out, "/jubatus/actors/classifier/first/nodes/"+x.machines[1].ip) {
			t.Errorf("%s prints\n%s", line, out)
		}
	})
	t.Run("Renewal", x.renew)
	t.Run("Stranger", func(t *testing.T) { x.refuse(t, used) })
	t.Run("Restart", x.restart)
	x.reboot(t) // not a subtest, with which the agents would end
	t.Run("SamePorts", x.samePorts)
	t.Run("Replacement", func(t *testing.T) { x.replace(t, join) })
}

// voters returns the members of the ensemble that vote.
func (m *machine) voters(t testing.TB) (slots []string) {
	out, err := m.command(t.Context(), "jubactl", "-c", "members", "--format", "json").Output()
	var all []struct{ Slot, Error string }
	if err != nil || json.Unmarshal(out, &all) != nil {
		return nil
	}
	for _, one := range all {
		if one.Error == "" {
			slots = append(slots, one.Slot)
		}
	}
	return slots
}

// learn starts a server on each machine with the tools of the original, and trains one of them.
func (x *network) learn(t *testing.T) {
	m := x.machines[0]
	m.run(t, "sh", "-c", "jubatus config classifier > classifier.json")
	m.run(t, "jubatus", "jubaconfig", "-c", "write", "-t", "classifier", "-n", "first", "-f", "classifier.json")
	m.run(t, "jubatus", "jubactl", "-c", "start", "-s", "jubaclassifier", "-t", "classifier", "-n", "first", "-N", "3")
	poll.Until(t, "three servers are active", func() bool {
		out, err := m.command(t.Context(), "jubactl", "-c", "status", "-s", "jubaclassifier", "-t", "classifier", "-n", "first", "--format", "json").Output()
		var s struct{ Actives []string }
		return err == nil && json.Unmarshal(out, &s) == nil && len(s.Actives) == 3
	})
	if status := m.run(t, "jubatus", "call", "localhost:9199", "first", "get_status"); !strings.Contains(status, `"certificate_expires"`) {
		t.Errorf("no expiry in %s", status)
	}
	m.run(t, "jubatus", "call", "localhost:9199", "first", "train", `[["spam", {"text": "cheap pills"}], ["ham", {"text": "see you at lunch"}]]`)
	m.run(t, "jubatus", "call", "--no-name", "localhost:9199", "do_mix")
	other := x.machines[2]
	poll.Until(t, "another server has learned", func() bool {
		return strings.Contains(other.run(t, "jubatus", "call", x.machines[1].ip+":9199", "first", "get_labels"), "spam")
	})
	// check calls the servers with TLS. Its only findings are this test's short-lived certificates.
	out, err := other.command(t.Context(), "jubatus", "cluster", "check").Output()
	if n := strings.Count(string(out), "the certificate of "); n == 0 || strings.Count(string(out), "\n") != 2*n {
		t.Errorf("check: %v\n%s", err, out)
	}
}

// backUp saves the model, deletes it, and loads it again.
func (x *network) backUp(t *testing.T) {
	file := filepath.Join(t.TempDir(), "backup.tar")
	x.machines[1].run(t, "jubatus", "cluster", "backup", file)
	x.machines[1].run(t, "jubatus", "call", "localhost:9199", "first", "clear")
	x.machines[2].run(t, "jubatus", "cluster", "load", file)
	for _, m := range x.machines {
		if labels := m.run(t, "jubatus", "call", "localhost:9199", "first", "get_labels"); !strings.Contains(labels, "spam") {
			t.Errorf("%s has the labels %s", m.ip, labels)
		}
	}
}

// renew waits until all certificates are renewed, while clients make calls.
func (x *network) renew(t *testing.T) {
	before := make(map[*machine]time.Time)
	expiry := func(m *machine) time.Time {
		c, err := cert.Read(filepath.Join(m.home(), "tls", cert.CertFile))
		if err != nil {
			t.Fatal(err)
		}
		return c.NotAfter
	}
	for _, m := range x.machines {
		before[m] = expiry(m)
	}
	var calls atomic.Int64
	ended := make(chan error, 1)
	stop := make(chan struct{})
	go func() {
		for {
			select {
			case <-stop:
				ended <- nil
				return
			default:
			}
			out, err := x.machines[0].command(t.Context(), "jubatus", "call", x.machines[1].ip+":9199", "first", "classify", `{"text": "lunch"}`).CombinedOutput()
			if err != nil {
				ended <- errors.New(string(out))
				return
			}
			calls.Add(1)
		}
	}()
	deadline := time.Now().Add(time.Minute)
	for _, m := range x.machines {
		for !expiry(m).After(before[m]) {
			if time.Now().After(deadline) {
				t.Fatalf("the certificate of %s is not renewed", m.ip)
			}
			time.Sleep(100 * time.Millisecond)
		}
	}
	close(stop)
	if err := <-ended; err != nil {
		t.Error(err)
	}
	t.Logf("%d calls during the renewal", calls.Load())
}

// refuse tries what a machine without a certificate can do.
func (x *network) refuse(t *testing.T, used []string) {
	stranger := x.add(t)
	defer func() { x.machines = x.machines[:len(x.machines)-1] }()
	m := x.machines[0]
	for _, attempt := range []string{
		"jubatus call --no-name " + m.ip + ":9198 list",
		"jubatus call " + m.ip + ":9199 first get_status",
		"jubatus call " + m.ip + ":9199 first clear",
		"curl --fail --silent --max-time 5 http://" + m.ip + ":9199/v1/first/get_status",
		"curl --fail --silent --max-time 5 --insecure https://" + m.ip + ":9199/v1/first/get_status",
		"curl --fail --silent --max-time 5 --insecure https://" + m.ip + ":9198/metrics",
		"curl --fail --silent --max-time 5 --insecure https://" + m.ip + ":2380/members",
		"curl --fail --silent --max-time 5 http://" + m.ip + ":2380/members",
		"etcdctl --dial-timeout 2s --command-timeout 2s --endpoints http://" + m.ip + ":2379 get --prefix /",
		// Proxies would call the attacker.
		"etcdctl --dial-timeout 2s --command-timeout 2s --endpoints http://" + m.ip + ":2379 put /jubatus/actors/classifier/tutorial/actives/" + stranger.ip + "_9199 ''",
		"etcdctl --dial-timeout 2s --command-timeout 2s --insecure-skip-tls-verify --endpoints https://" + m.ip + ":2379 get --prefix /",
		"jubatus up " + strings.Join(used, " "),
	} {
		if out, err := stranger.command(t.Context(), "sh", "-c", attempt).CombinedOutput(); err == nil {
			t.Errorf("%s succeeds:\n%s", attempt, out)
		} else {
			t.Logf("%s\n\t%s", attempt, strings.TrimSpace(string(out)))
		}
	}
}

// restart kills everything on a machine, as a power failure does. When its agent is back, so is
// its server, with what the cluster has learned.
func (x *network) restart(t *testing.T) {
	m := x.machines[1]
	m.kill(t)
	m.up(t)
	poll.Until(t, "the server has a model again", func() bool {
		out, err := m.command(t.Context(), "jubatus", "call", "localhost:9199", "first", "get_labels").Output()
		return err == nil && strings.Contains(string(out), "spam")
	})
}

// reboot kills everything on all machines. The servers still have what they have learned.
func (x *network) reboot(t *testing.T) {
	for _, m := range x.machines {
		m.kill(t)
	}
	for _, m := range x.machines {
		m.startUp(t)
	}
	x.remembers(t)
}

// samePorts stops the servers and starts new ones, which have the ports and the state of the old ones.
func (x *network) samePorts(t *testing.T) {
	m := x.machines[0]
	cluster := []string{"-s", "jubaclassifier", "-t", "classifier", "-n", "first"}
	m.run(t, "jubactl", append([]string{"-c", "stop"}, cluster...)...)
	m.run(t, "jubactl", append([]string{"-c", "start", "-N", "3"}, cluster...)...)
	x.remembers(t)
	for _, m := range x.machines {
		states, err := filepath.Glob(filepath.Join(m.home(), "coordination", "servers", "classifier_first", m.ip+"_*"))
		if err != nil || len(states) != 1 || !strings.HasSuffix(states[0], "_9199") {
			t.Errorf("%s has the state directories %q, %v", m.ip, states, err)
		}
	}
}

// remembers waits until three servers are active and have learned something.
func (x *network) remembers(t *testing.T) {
	t.Helper()
	output := func(name string, args ...string) string {
		out, err := x.machines[0].command(t.Context(), name, args...).Output()
		if err != nil { // until the sessions from before have ended
			return ""
		}
		return string(out)
	}
	poll.Until(t, "three servers have learned something", func() bool {
		var s struct{ Actives []string }
		status := output("jubactl", "-c", "status", "-s", "jubaclassifier", "-t", "classifier", "-n", "first", "--format", "json")
		if json.Unmarshal([]byte(status), &s) != nil || len(s.Actives) != 3 {
			return false
		}
		return !slices.ContainsFunc(s.Actives, func(id string) bool {
			return !strings.Contains(output("jubatus", "call", strings.Replace(id, "_", ":", 1), "first", "get_labels"), "spam")
		})
	})
}

// replace kills a voter, which a fourth machine then replaces.
func (x *network) replace(t *testing.T, join []string) {
	spare := x.add(t)
	spare.up(t, join...)
	dead := x.machines[2]
	dead.kill(t)
	poll.Until(t, "another machine votes in place of the dead one", func() bool {
		voters := strings.Join(x.machines[0].voters(t), " ")
		return strings.Contains(voters, spare.ip+":") && !strings.Contains(voters, dead.ip+":")
	})
	poll.Until(t, "the new voter has the key of the authority", spare.hasKey)
}

// hasKey reports whether the machine has the key of the cluster's authority.
func (m *machine) hasKey() bool {
	_, err := os.Stat(filepath.Join(m.home(), "tls", cert.AuthorityKeyFile))
	return err == nil
}
