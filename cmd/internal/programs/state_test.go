package programs

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/logging"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
)

// Servers of clusters have a state directory by default. On ZooKeeper, that depends on the model's edition.
func TestStateDirectory(t *testing.T) {
	dir := t.TempDir()
	config := filepath.Join(dir, "config.json")
	file := filepath.Join(dir, "file")
	for _, path := range []string{config, file} {
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	coord, home := filepath.Join(dir, "coord"), filepath.Join(dir, "home")
	cluster := []string{"--cluster", "a:1", "-n", "a/b c", "-b", "10.0.0.1", "-p", "9200"}
	const own = "servers/stat_a%2Fb+c/10.0.0.1_9200"
	zooKeeper := append([]string{"-z", "a:1"}, cluster[2:]...)
	onZooKeeper := home + "/jubatus/zookeeper/" + own + "/state"
	tests := []struct {
		name    string
		args    []string
		home    string
		cluster string // in the environment
		agent   string // likewise
		want    string
		later   string // the directory for a model of edition 2 or a later one
		wantErr string
	}{
		{name: "standalone", args: []string{"-f", config}, cluster: "a:1"},
		{name: "ZooKeeper", args: zooKeeper, later: onZooKeeper},
		{name: "ZooKeeper, none", args: append(zooKeeper, "--state", "none")},
		{name: "ZooKeeper, sync", args: append(zooKeeper, "--sync", "second"), want: onZooKeeper},
		{name: "ZooKeeper, rows are pushed", args: append(zooKeeper, "--mixer", mix.RandomMixer)},
		{name: "ZooKeeper, with an agent", args: zooKeeper, agent: `{"dir": "given"}`},
		{name: "cluster", args: cluster, want: home + "/jubatus/" + own},
		{name: "environment", args: cluster[2:], cluster: "a:1", want: home + "/jubatus/" + own},
		{name: "coordination data elsewhere", args: append(cluster, "--coord_dir", coord), want: filepath.Join(coord, own)},
		{name: "given", args: append(cluster, "--state", dir+"/own", "--sync", "always"), want: dir + "/own"},
		{name: "none", args: append(cluster, "--state", "none")},
		{name: "sync", args: append(cluster, "--sync", "always"), want: home + "/jubatus/" + own},
		{name: "sync without one", args: append(cluster, "--sync", "always", "--state", "none"), wantErr: "sync needs a state directory"},
		{name: "sync, standalone", args: []string{"-f", config, "--sync", "always"}, wantErr: "sync needs a state directory"},
		{name: "accepted loss", args: append(cluster, "--accept_loss"), want: home + "/jubatus/" + own},
		{name: "rows are pushed", args: append(cluster, "--mixer", mix.RandomMixer)},
		{name: "test", args: append(cluster, "--config_test")},
		{name: "no directory possible yet", args: cluster, home: file, want: file + "/jubatus/" + own},
		{name: "no home", args: cluster, home: "relative", wantErr: "exception in main thread: "},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if test.home == "" {
				test.home = home
			}
			t.Setenv("XDG_STATE_HOME", test.home)
			t.Setenv("JUBATUS_CLUSTER", test.cluster)
			t.Setenv("JUBATUS_AGENT_STATE", test.agent)
			t.Setenv("ZK", "")
			t.Setenv("HOME", "")
			r := Server{Type: "stat", Stdout: io.Discard, Stderr: io.Discard}.declare()
			r.logger = logging.New(io.Discard).Logger()
			err := r.options.Parse(test.args)
			if err == nil {
				err = r.identify()
			}
			if err == nil {
				err = r.check()
			}
			if test.wantErr != "" {
				if err == nil || !strings.HasPrefix(err.Error(), test.wantErr) {
					t.Errorf("error %v, want %q", err, test.wantErr)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if r.stateDir != test.want {
				t.Errorf("state directory %q, want %q", r.stateDir, test.want)
			}
			var later string
			if r.zooKeeperState != nil {
				later, err = r.zooKeeperState()
			}
			if later != test.later || err != nil {
				t.Errorf("state directory for later editions %q, %v, want %q", later, err, test.later)
			}
		})
	}
}
