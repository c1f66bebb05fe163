package harness

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

const (
	VisorPort = 9198
	ProxyPort = 9190
)

// Installation is three machines that use either kind of coordination service.
type Installation struct {
	*Network
	Location []string // the options that say where the coordination service is
}

// Configure gives the cluster named tutorial a configuration.
func (x *Installation) Configure(t testing.TB) {
	t.Helper()
	x.Must(t, "jubaconfig", "-c", "write", "-f", WriteFile(t, "config.json", ClusterConfig), "-t", "classifier", "-n", "tutorial")
}

// Tool runs a tool from outside of the machines.
func (x *Installation) Tool(t testing.TB, name string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), x.Bin+"/"+name, append(args, x.Location...)...)
	var out, diag bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &diag
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), out.String(), diag.String()
}

// Enter runs a command outside of the machines, which must succeed, and returns
// what it prints.
func (x *Installation) Enter(t testing.TB, text string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-euc", text)
	cmd.Dir = filepath.Dir(WriteFile(t, "classifier.json", ClusterConfig))
	cmd.Env = append(os.Environ(), "PATH="+x.Bin+":"+os.Getenv("PATH"))
	var diag bytes.Buffer
	cmd.Stderr = &diag
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", text, err, out, &diag)
	}
	return string(out)
}

// Must runs a tool that must succeed and returns what it prints.
func (x *Installation) Must(t testing.TB, name string, args ...string) string {
	t.Helper()
	code, stdout, stderr := x.Tool(t, name, args...)
	if code != 0 {
		t.Fatalf("%s %s: exit code %d\n%s%s", name, strings.Join(args, " "), code, stdout, stderr)
	}
	return stdout
}

// Ctl runs a command of jubactl about the tutorial that must succeed.
func (x *Installation) Ctl(t testing.TB, args ...string) string {
	t.Helper()
	return x.Must(t, "jubactl", append(args, "-s", "jubaclassifier", "-t", "classifier", "-n", "tutorial")...)
}

// ClusterStatus is jubactl's status as JSON.
type ClusterStatus struct{ Proxies, Visors, Servers, Actives []string }

// Status asks jubactl for the processes of the cluster.
func (x *Installation) Status(t testing.TB) (s ClusterStatus, err error) {
	t.Helper()
	// For a cluster without servers and configuration, the command fails, but
	// still lists agents and proxies.
	_, stdout, stderr := x.Tool(t, "jubactl", "-c", "status", "-s", "jubaclassifier", "-t", "classifier", "-n", "tutorial", "--format", "json")
	if json.Unmarshal([]byte(stdout), &s) != nil {
		return s, errors.New(stdout + stderr)
	}
	return s, nil
}

// Await waits for a number of active servers, and that there are no others.
func (x *Installation) Await(t testing.TB, n int) (s ClusterStatus) {
	t.Helper()
	poll.Until(t, fmt.Sprint(n, " active servers"), func() bool {
		var err error
		s, err = x.Status(t)
		return err == nil && len(s.Servers) == n && len(s.Actives) == n
	})
	return s
}

// Proxies returns the addresses for clients.
func (x *Installation) Proxies() (addrs []string) {
	for _, m := range x.Machines {
		addrs = append(addrs, fmt.Sprintf("%s:%d", m.IP, ProxyPort))
	}
	return addrs
}

// PIDs returns the ids of all server processes.
func (x *Installation) PIDs(t testing.TB) map[int]bool {
	t.Helper()
	pids := make(map[int]bool)
	for _, m := range x.Machines {
		for _, pid := range m.Running(t, "jubaclassifier") {
			pids[pid] = true
		}
	}
	return pids
}
