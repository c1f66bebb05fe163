package harness

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// upOptions print an invitation, and make certificates expire and members be replaced within the test.
var upOptions = []string{"--invite", "--certificate_lifetime", "60s", "--replace_after", "6s"}

// NextMachine finds the command for the next machine in the output of "jubatus up".
var NextMachine = regexp.MustCompile(`jubatus up (--join \S+)`)

// StartUp starts "jubatus up" on a machine.
func (m *Machine) StartUp(t testing.TB, options ...string) *Program {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s:\n%s", m.IP, m.LastEvents(30))
		}
	})
	return m.Start(t, "jubatus", slices.Concat([]string{"up"}, upOptions, options)...)
}

// LastEvents returns the last n lines in the log of "jubatus up". It leaves out etcd's warnings, with which a member
// whose disk is slow fills that log.
func (m *Machine) LastEvents(n int) string {
	log, _ := os.ReadFile(filepath.Join(m.Home(), "log")) // there is none if the program has not started
	lines := slices.DeleteFunc(slices.Collect(strings.Lines(string(log))), func(line string) bool {
		return strings.Contains(line, " WARN ") && strings.Contains(line, "] etcd: ")
	})
	return strings.Join(lines[max(0, len(lines)-n):], "")
}

// Up runs "jubatus up" on a machine, and returns the options for the next one.
func (m *Machine) Up(t testing.TB, join ...string) (next []string) {
	t.Helper()
	p := m.StartUp(t, join...)
	poll.Until(t, m.IP+" is up", func() bool {
		select {
		case <-p.Done:
			t.Fatalf("jubatus up has ended:\n%s", p.Out.String())
		default:
		}
		found := NextMachine.FindStringSubmatch(p.Out.String())
		if found != nil {
			next = strings.Fields(found[1])
		}
		return found != nil
	})
	return next
}

// Home is the directory of "jubatus up".
func (m *Machine) Home() string { return filepath.Join(m.Dir, "jubatus", "up") }

// Voters returns the members of the ensemble that vote.
func (m *Machine) Voters(t testing.TB) (slots []string) {
	out, err := m.Command(t.Context(), "jubactl", "-c", "members", "--format", "json").Output()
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

// HasKey reports whether the machine has the key of the cluster's authority.
func (m *Machine) HasKey() bool {
	_, err := os.Stat(filepath.Join(m.Home(), "tls", cert.AuthorityKeyFile))
	return err == nil
}

// CertifiedName returns the name in the machine's certificate.
func (m *Machine) CertifiedName(t testing.TB) string {
	certs, err := cert.Open(filepath.Join(m.Home(), "tls"))
	if err != nil {
		t.Fatal(err)
	}
	return certs.Certificate().Subject.CommonName
}
