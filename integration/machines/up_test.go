package machines

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

func TestUp(t *testing.T) {
	need.System(t)
	need.Tools(t, "sh", "curl", "etcdctl")
	t.Parallel()
	if !harness.OwnNetwork(t) {
		return
	}
	x := harness.StartNetwork(t, 3)
	began := time.Now()
	join, used := x.Machines[0].Up(t), []string{}
	for _, m := range x.Machines[1:] {
		join, used = m.Up(t, join...), join
	}
	poll.Until(t, "three machines vote", func() bool { return len(x.Machines[0].Voters(t)) == 3 })
	t.Logf("three machines are a cluster after %.1f s", time.Since(began).Seconds())

	t.Run("Servers", func(t *testing.T) { startAndTrain(t, x) })
	t.Run("Backup", func(t *testing.T) { backUpAndLoad(t, x) })
	t.Run("Etcdctl", func(t *testing.T) {
		line := regexp.MustCompile(`(?m)^etcdctl .*`).FindString(x.Machines[1].Run(t, "jubatus", "cert", "show"))
		if out := x.Machines[1].Run(t, "sh", "-c", line); !strings.Contains(out, "/jubatus/actors/classifier/first/nodes/"+x.Machines[1].IP) {
			t.Errorf("%s prints\n%s", line, out)
		}
	})
	t.Run("Renewal", func(t *testing.T) { renewCertificates(t, x) })
	t.Run("Stranger", func(t *testing.T) { refuseStranger(t, x, used) })
	t.Run("Restart", func(t *testing.T) { restartMachine(t, x) })
	rebootAll(t, x) // not a subtest, with which the agents would end
	t.Run("SamePorts", func(t *testing.T) { reusePorts(t, x) })
	t.Run("Replacement", func(t *testing.T) { replaceVoter(t, x, join) })
}

// startAndTrain starts a server on each machine with the tools of the original, and trains one of them.
func startAndTrain(t *testing.T, x *harness.Network) {
	m := x.Machines[0]
	m.Run(t, "sh", "-c", "jubatus config classifier > classifier.json")
	m.Run(t, "jubatus", "jubaconfig", "-c", "write", "-t", "classifier", "-n", "first", "-f", "classifier.json")
	m.Run(t, "jubatus", "jubactl", "-c", "start", "-s", "jubaclassifier", "-t", "classifier", "-n", "first", "-N", "3")
	poll.Until(t, "three servers are active", func() bool {
		out, err := m.Command(t.Context(), "jubactl", "-c", "status", "-s", "jubaclassifier", "-t", "classifier", "-n", "first", "--format", "json").Output()
		var s struct{ Actives []string }
		return err == nil && json.Unmarshal(out, &s) == nil && len(s.Actives) == 3
	})
	if status := m.Run(t, "jubatus", "call", "localhost:9199", "first", "get_status"); !strings.Contains(status, `"certificate_expires"`) {
		t.Errorf("no expiry in %s", status)
	}
	m.Run(t, "jubatus", "call", "localhost:9199", "first", "train", `[["spam", {"text": "cheap pills"}], ["ham", {"text": "see you at lunch"}]]`)
	m.Run(t, "jubatus", "call", "--no-name", "localhost:9199", "do_mix")
	other := x.Machines[2]
	poll.Until(t, "another server has learned", func() bool {
		return strings.Contains(other.Run(t, "jubatus", "call", x.Machines[1].IP+":9199", "first", "get_labels"), "spam")
	})
	// check calls the servers with TLS. Its only findings are this test's short-lived certificates.
	out, err := other.Command(t.Context(), "jubatus", "cluster", "check").Output()
	if n := strings.Count(string(out), "the certificate of "); n == 0 || strings.Count(string(out), "\n") != 2*n {
		t.Errorf("check: %v\n%s", err, out)
	}
}

// backUpAndLoad saves the model, deletes it, and loads it again.
func backUpAndLoad(t *testing.T, x *harness.Network) {
	file := filepath.Join(t.TempDir(), "backup.tar")
	x.Machines[1].Run(t, "jubatus", "cluster", "backup", file)
	x.Machines[1].Run(t, "jubatus", "call", "localhost:9199", "first", "clear")
	x.Machines[2].Run(t, "jubatus", "cluster", "load", file)
	for _, m := range x.Machines {
		if labels := m.Run(t, "jubatus", "call", "localhost:9199", "first", "get_labels"); !strings.Contains(labels, "spam") {
			t.Errorf("%s has the labels %s", m.IP, labels)
		}
	}
}

// renewCertificates waits until all certificates are renewed, while clients make calls.
func renewCertificates(t *testing.T, x *harness.Network) {
	before := make(map[*harness.Machine]time.Time)
	expiry := func(m *harness.Machine) time.Time {
		c, err := cert.Read(filepath.Join(m.Home(), "tls", cert.CertFile))
		if err != nil {
			t.Fatal(err)
		}
		return c.NotAfter
	}
	for _, m := range x.Machines {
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
			out, err := x.Machines[0].Command(t.Context(), "jubatus", "call", x.Machines[1].IP+":9199", "first", "classify", `{"text": "lunch"}`).CombinedOutput()
			if err != nil {
				ended <- errors.New(string(out))
				return
			}
			calls.Add(1)
		}
	}()
	deadline := time.Now().Add(time.Minute)
	for _, m := range x.Machines {
		for !expiry(m).After(before[m]) {
			if time.Now().After(deadline) {
				t.Fatalf("the certificate of %s is not renewed", m.IP)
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

// refuseStranger tries what a machine without a certificate can do.
func refuseStranger(t *testing.T, x *harness.Network, used []string) {
	stranger := x.Add(t)
	defer func() { x.Machines = x.Machines[:len(x.Machines)-1] }()
	m := x.Machines[0]
	for _, attempt := range []string{
		"jubatus call --no-name " + m.IP + ":9198 list",
		"jubatus call " + m.IP + ":9199 first get_status",
		"jubatus call " + m.IP + ":9199 first clear",
		"curl --fail --silent --max-time 5 http://" + m.IP + ":9199/v1/first/get_status",
		"curl --fail --silent --max-time 5 --insecure https://" + m.IP + ":9199/v1/first/get_status",
		"curl --fail --silent --max-time 5 --insecure https://" + m.IP + ":9198/metrics",
		"curl --fail --silent --max-time 5 --insecure https://" + m.IP + ":2380/members",
		"curl --fail --silent --max-time 5 http://" + m.IP + ":2380/members",
		"etcdctl --dial-timeout 2s --command-timeout 2s --endpoints http://" + m.IP + ":2379 get --prefix /",
		// Proxies would call the attacker.
		"etcdctl --dial-timeout 2s --command-timeout 2s --endpoints http://" + m.IP + ":2379 put /jubatus/actors/classifier/tutorial/actives/" + stranger.IP + "_9199 ''",
		"etcdctl --dial-timeout 2s --command-timeout 2s --insecure-skip-tls-verify --endpoints https://" + m.IP + ":2379 get --prefix /",
		"jubatus up " + strings.Join(used, " "),
	} {
		if out, err := stranger.Command(t.Context(), "sh", "-c", attempt).CombinedOutput(); err == nil {
			t.Errorf("%s succeeds:\n%s", attempt, out)
		} else {
			t.Logf("%s\n\t%s", attempt, strings.TrimSpace(string(out)))
		}
	}
}

// restartMachine kills everything on a machine, as a power failure does. When its agent is back, so is
// its server, with what the cluster has learned.
func restartMachine(t *testing.T, x *harness.Network) {
	m := x.Machines[1]
	m.Kill(t)
	m.Up(t)
	poll.Until(t, "the server has a model again", func() bool {
		out, err := m.Command(t.Context(), "jubatus", "call", "localhost:9199", "first", "get_labels").Output()
		return err == nil && strings.Contains(string(out), "spam")
	})
}

// rebootAll kills everything on all machines. The servers still have what they have learned.
func rebootAll(t *testing.T, x *harness.Network) {
	for _, m := range x.Machines {
		m.Kill(t)
	}
	for _, m := range x.Machines {
		m.StartUp(t)
	}
	awaitLearned(t, x)
}

// reusePorts stops the servers and starts new ones, which have the ports and the state of the old ones.
func reusePorts(t *testing.T, x *harness.Network) {
	m := x.Machines[0]
	cluster := []string{"-s", "jubaclassifier", "-t", "classifier", "-n", "first"}
	m.Run(t, "jubactl", append([]string{"-c", "stop"}, cluster...)...)
	m.Run(t, "jubactl", append([]string{"-c", "start", "-N", "3"}, cluster...)...)
	awaitLearned(t, x)
	for _, m := range x.Machines {
		states, err := filepath.Glob(filepath.Join(m.Home(), "coordination", "servers", "classifier_first", m.IP+"_*"))
		if err != nil || len(states) != 1 || !strings.HasSuffix(states[0], "_9199") {
			t.Errorf("%s has the state directories %q, %v", m.IP, states, err)
		}
	}
}

// awaitLearned waits until three servers are active and have learned something.
func awaitLearned(t *testing.T, x *harness.Network) {
	t.Helper()
	output := func(name string, args ...string) string {
		out, err := x.Machines[0].Command(t.Context(), name, args...).Output()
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

// replaceVoter kills a voter, which a fourth machine then replaces.
func replaceVoter(t *testing.T, x *harness.Network, join []string) {
	spare := x.Add(t)
	spare.Up(t, join...)
	dead := x.Machines[2]
	dead.Kill(t)
	poll.Until(t, "another machine votes in place of the dead one", func() bool {
		voters := strings.Join(x.Machines[0].Voters(t), " ")
		return strings.Contains(voters, spare.IP+":") && !strings.Contains(voters, dead.IP+":")
	})
	poll.Until(t, "the new voter has the key of the authority", spare.HasKey)
}
