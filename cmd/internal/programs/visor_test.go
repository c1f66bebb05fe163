package programs

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
)

const visorUsage = `usage: jubavisor [options] ... 
options:
  -p, --rpc-port           port number; processes get the next ones (int [=9198])
  -b, --listen_addr        bind IP address, also of processes (string [=])
  -B, --listen_if          bind network interface, also of processes (string [=])
  -z, --zookeeper          zookeeper location (string [=])
  -l, --logdir             directory to keep the output of processes, a file each (instead of the agent's log) (string [=])
  -g, --log_config         log4cxx XML configuration file (string [=])
  -t, --timeout            time out (sec); not used (int [=10])
  -d, --daemon             launch in daemon mode
      --leave-children     leave processes running when the agent is stopped
      --state_dir          directory to note the processes in (string [=])
      --allow              directories that jubactl may choose for models, logs and log configurations: dir,... (string [=])
  -v, --version            version
      --cluster            cluster location, instead of zookeeper: every node's host:port,... (string [=])
      --coord_dir          directory of this machine's part of the cluster's coordination (string [=])
      --coord_slot         this machine's host:port in the cluster location, or none (string [=])
      --tls                directory with ca.crt, tls.crt and tls.key, for encrypted connections only (string [=])
      --insecure           allow a cluster without certificates, which anyone who reaches it can change
      --no_http            do not answer HTTP on the port
      --http_hosts         further names of this machine in URLs: host,... (string [=])
      --http_origins       web pages that may make calls: https://host:port,... (string [=])
      --plain              roles of connections without TLS: network=none|read|write|admin|node,... (string [=])
      --audit              file to record calls of administrators and refused ones in (string [=])
      --log_format         format of log lines: text or json (string [=text])
      --log_file           file to log to, with rotation (instead of stdout) (string [=])
      --file_mode          permissions of new models and logs, in octal (string [=0600])
      --memory             memory for this process, such as 2GB; by default GOMEMLIMIT, or 90 % of the container's or machine's (string [=])
      --max_connections    maximum number of connections; one address may have half of them (int [=10000])
      --advertise          name or address at which others reach this process, if it does not listen there, as behind published ports (string [=])
      --pprof              let administrators take profiles at /debug/pprof/
  -?, --help               print this message
`

func TestVisorCommandLine(t *testing.T) {
	dir := t.TempDir()
	tests := []struct {
		args []string
		env  string // JUBATUS_CLUSTER
		code int
		out  string // the beginning of what it says on stderr
	}{
		{args: nil, code: 0, out: visorUsage},
		{args: []string{"--help"}, code: 0, out: visorUsage},
		{args: []string{"-p", "9198"}, code: 1, out: "need option: --zookeeper or --cluster\nusage: "},
		{args: []string{"-p", "65535", "-z", "x"}, code: 1, out: "option value is invalid: --rpc-port=65535\n"},
		{args: []string{"-z", "x:1", "--cluster", "y:1"}, code: 1, out: "can't use both zookeeper and cluster location\n"},
		{args: []string{"-b", "0.0.0.0", "-z", "x:1"}, code: 1, out: "can't register the address 0.0.0.0"},
		{args: []string{"--allow", dir + "," + filepath.Join(dir, "none"), "-z", "x:1", "-b", "127.0.0.1"}, code: 1},
		{args: []string{"-l", filepath.Join(dir, "none"), "-z", "x:1", "-b", "127.0.0.1"}, code: 1},
		{args: []string{"-b", "127.0.0.1"}, env: "h:1,h:2", code: 1, out: ""}, // ports overlap
	}
	for _, test := range tests {
		t.Setenv(coordination.ClusterVariable, test.env)
		t.Setenv(coordination.ZooKeeperVariable, "")
		var stdout, stderr bytes.Buffer
		code := Visor{Called: "jubavisor", Stdout: &stdout, Stderr: &stderr}.Run(test.args)
		if code != test.code || !strings.HasPrefix(stderr.String(), test.out) {
			t.Errorf("%q: %d\n%s%s", test.args, code, &stdout, &stderr)
		}
	}
}

func TestVisorHandsOnWhereTheClusterIs(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", "/state")
	t.Setenv(coordination.ClusterVariable, "")
	t.Setenv(coordination.ZooKeeperVariable, "")
	for _, test := range []struct {
		args, where []string
		state       string
	}{
		{[]string{"-z", "zk:2181"}, []string{"-z", "zk:2181"}, "/state/jubatus/visor"},
		{[]string{"--cluster", "h:2379"}, []string{"--cluster", "h:2379"}, "/state/jubatus/visor"},
		{
			[]string{"--cluster", "h:2379", "--coord_dir", "/c", "--coord_slot", "none"},
			[]string{"--cluster", "h:2379", "--coord_dir", "/c", "--coord_slot", "none"}, "/c/visor",
		},
		{[]string{"--cluster", "h:2379", "--insecure"}, []string{"--cluster", "h:2379", "--insecure"}, "/state/jubatus/visor"},
		{[]string{"-z", "zk:2181", "--state_dir", "/s"}, []string{"-z", "zk:2181"}, "/s"},
	} {
		r := Visor{Stdout: io.Discard, Stderr: io.Discard}.declare()
		if err := r.options.Parse(test.args); err != nil {
			t.Fatal(err)
		}
		if err := r.locate(environment(), coordination.Location{}); err != nil {
			t.Fatal(err)
		}
		if err := r.settleStateDir(); err != nil {
			t.Fatal(err)
		}
		if got := r.where(); !slices.Equal(got, test.where) || r.stateDir != test.state {
			t.Errorf("%q: %q, %s", test.args, got, r.stateDir)
		}
	}
}

func TestVisorAllowedDirectories(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(dir, filepath.Join(dir, "a link")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	for given, want := range map[string]string{"": "", ".": dir, "a link,/": dir + ",/", ",": ""} {
		r := Visor{Stdout: io.Discard, Stderr: io.Discard}.declare()
		r.allow = given
		if err := r.settleAllowed(); err != nil || r.allow != want || strings.Join(r.allowed, ",") != want {
			t.Errorf("%q: %q, %q, %v", given, r.allow, r.allowed, err)
		}
	}
}
