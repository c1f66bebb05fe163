package visor

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/internal/files"
)

// The file was written by "jubatus up" of release e1f43a6, after "jubactl -c start -C 3 -S 16". Only
// the name of its directory was changed.
func TestStateFileVersion1(t *testing.T) {
	old, err := (&stateFile{path: "testdata/state-version-1.json"}).load()
	if err != nil || len(old.Children) != 1 || old.Children[0] == nil {
		t.Fatalf("%+v, %v", old, err)
	}
	const dir = "/var/lib/jubatus/up"
	same := Options{DefaultBind: "127.0.0.1", FileMode: files.Private, Where: []string{
		"--tls", dir + "/tls", "--cluster", "127.0.0.1:23400", "--coord_dir", dir + "/coordination", "--coord_slot", "127.0.0.1:23400",
	}}
	s := &old.Children[0].serverSpec
	if diff := cmp.Diff(s.Args, same.commandLine(s)); diff != "" || !same.usesCoordinationServiceAt(s.Cluster) {
		t.Errorf("the server belongs to %+v, and its command line changes by %q", s.Cluster, diff)
	}
	f := stateFile{path: filepath.Join(t.TempDir(), "state.json")}
	if err := f.save(old); err != nil {
		t.Fatal(err)
	}
	again, err := f.load()
	if diff := cmp.Diff(old, again, cmp.AllowUnexported(child{})); err != nil || diff != "" {
		t.Errorf("in the current format: %v\n%s", err, diff)
	}
}

func TestParseOptions(t *testing.T) {
	o := StartOptions{
		BindInterface: "eth1", Threads: 3, Timeout: 4, ZooKeeperTimeout: 5, InterconnectTimeout: 6, DataDir: "/d", LogDir: "/l",
		LogConfig: "/g", Intervals: true, IntervalSec: 7, IntervalCount: 8, Mixer: "skip_mixer",
	}
	for _, o := range []StartOptions{o, DefaultStartOptions()} {
		s := serverSpec{Name: "-c", Port: 9200}
		s.Args = o.buildServerCommandLine("jubastat", s.Name, s.Port, []string{"--cluster", "a:1", "--insecure"}, []string{"--file_mode", "0644"})
		if got, ok := parseOptionsFromArgs(&s); !ok || got != o.toStoredOptions() {
			t.Errorf("%q: %+v, %v", s.Args, got, ok)
		}
	}
}

func TestServes(t *testing.T) {
	for _, test := range []struct {
		before, now  []string
		resume, want bool
	}{
		{[]string{"--tls", "/a", "--cluster", "a:1"}, []string{"--tls", "/b", "--cluster", "a:1", "--plain", "x"}, false, true},
		{[]string{"--cluster", "a:1,b:1"}, []string{"--cluster", "c:1,b:1"}, false, true},
		{[]string{"--cluster", "a:1"}, []string{"--cluster", "a:2"}, false, false},
		{[]string{"--cluster", "a:1"}, []string{"--cluster", "a:2"}, true, true},
		{[]string{"-z", "a:1"}, []string{"--cluster", "a:1"}, true, false},
		{[]string{"-z", "a:1"}, []string{"-z", "b:1"}, true, false},
	} {
		o := Options{Where: test.now, Resume: test.resume}
		if got := o.usesCoordinationServiceAt(parseCoordinationAddress(test.before)); got != test.want {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
