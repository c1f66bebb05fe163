package up

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/token"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

func TestNext(t *testing.T) {
	now := time.Unix(1e9, 0)
	ours := enroll.NewInvitation("10.0.0.1:9198", []byte("ours"))
	theirs := enroll.NewInvitation("10.0.0.1:9198", []byte("theirs"))
	valid := state{authority: []byte("ours"), expires: now.Add(time.Hour)}
	expired := state{authority: []byte("ours"), expires: now}
	early := state{authority: []byte("ours"), begins: now.Add(time.Hour), expires: now.Add(2 * time.Hour)}
	holder := state{authority: []byte("ours"), expires: now, key: true}
	for _, test := range []struct {
		name       string
		state      state
		invitation *enroll.Invitation
		want       step
		err        string
	}{
		{"new", state{}, nil, create, ""},
		{"new, invited", state{}, &ours, join, ""},
		{"restart", valid, nil, resume, ""},
		{"restart with the command that joined", valid, &ours, resume, ""},
		{"invited to another cluster", valid, &theirs, "", "in another cluster"},
		{"removed", state{authority: []byte("ours"), expires: now, key: true, removed: true}, nil, "", "was removed"},
		{"removed, invited", state{authority: []byte("ours"), expires: now.Add(time.Hour), removed: true}, &ours, join, ""},
		{"certified by a clock that was ahead", early, nil, resume, ""},
		{"certified by a clock that was ahead, invited", early, &ours, rejoin, ""},
		{"off for too long", expired, nil, "", "jubatus cert token"},
		{"off for too long, invited", expired, &ours, join, ""},
		{"off for too long, with the key", holder, nil, renew, ""},
	} {
		got, err := test.state.next(test.invitation, now)
		if got != test.want || (err != nil) != (test.err != "") || err != nil && !strings.Contains(err.Error(), test.err) {
			t.Errorf("%s: %q, %v; want %q, %q", test.name, got, err, test.want, test.err)
		}
	}
}

func TestLosesData(t *testing.T) {
	for _, test := range []struct {
		name                         string
		copies, roster, active, some int
		want                         bool
	}{
		{"the only server", 0, 1, 1, 1, true},
		{"the only one that runs", 0, 3, 1, 1, true},
		{"two of three", 0, 3, 3, 2, false},
		{"one of stat's", 1, 3, 3, 1, true},
		{"none of stat's", 1, 3, 2, 0, false},
		{"one of two owners", 2, 3, 3, 1, false},
		{"both owners", 2, 3, 3, 2, true},
		{"one owner while another is away", 2, 3, 2, 1, true},
	} {
		m := manifest.Manifest{Ring: manifest.Ring{Copies: test.copies}, Roster: map[string]manifest.Member{}}
		for _, id := range []string{"a", "b", "c"}[:test.roster] {
			m.Roster[id] = manifest.Member{}
		}
		if got := losesData(m, test.copies > 0, test.active, test.some); got != test.want {
			t.Errorf("%s: %t", test.name, got)
		}
	}
}

func TestShare(t *testing.T) {
	for text, want := range map[string]string{"": "", "2GB": "2GB", "30%": "307MB", "100%": "1024MB", "0%": "", "101%": "", "%": ""} {
		if got, err := share(text, 1<<30); got != want || (err != nil) != (want == "" && text != "") {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func TestShow(t *testing.T) {
	var out strings.Builder
	if err := show(&out, shown{dir: "/home/a b", endpoints: "https://a:2379"}); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"etcdctl --endpoints https://a:2379 --cacert '/home/a b/ca.crt' --cert '/home/a b/tls.crt' --key '/home/a b/tls.key' get",
		"ETCDCTL_KEY='/home/a b/tls.key'\n",
	} {
		if !strings.Contains(out.String(), line) {
			t.Errorf("%s is not in\n%s", line, out.String())
		}
	}
}

func TestUnusedName(t *testing.T) {
	if got := unusedName("read", []token.Token{{Name: "read1"}, {Name: "read3"}}); got != "read2" {
		t.Errorf("got %s", got)
	}
}

// With --tls, the operator's own files have the tokens.
func TestTokensInFile(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	dir := t.TempDir()
	run := func(args ...string) (string, error) {
		var out strings.Builder
		app := &cli.App{Name: "jubatus", Commands: []*cli.Command{TokenCommand()}, Writer: &out, ExitErrHandler: func(*cli.Context, error) {}}
		err := app.Run(append([]string{"jubatus", "token"}, args...))
		return out.String(), err
	}
	secret, err := run("add", "--role", "write", "--tls", dir)
	if err != nil || !strings.HasPrefix(secret, "jbt_") {
		t.Fatalf("%q, %v", secret, err)
	}
	if out, err := run("list", "--tls", dir); err != nil || !strings.Contains(out, "write1  write  never") {
		t.Errorf("%s, %v", out, err)
	}
	if _, err := run("remove", "--tls", dir, "write2"); err == nil {
		t.Error("a token is removed that does not exist")
	}
	if _, err := run("remove", "--tls", dir, "write1"); err != nil {
		t.Error(err)
	}
	if text, err := os.ReadFile(filepath.Join(dir, cert.TokensFile)); err != nil || len(text) > 0 {
		t.Errorf("the file has %q, %v", text, err)
	}
}

func TestCreate(t *testing.T) {
	dir := t.TempDir()
	run := func(args ...string) error {
		app := &cli.App{Commands: []*cli.Command{CertificateCommand()}, Writer: io.Discard, ExitErrHandler: func(*cli.Context, error) {}}
		return app.Run(append([]string{"jubatus", "cert", "create"}, args...))
	}
	var clusters []string
	for _, machines := range [][]string{{"10.0.0.1", "node2.example.com"}, {"10.0.0.3"}} { // the second time with the same authority
		if err := run(append([]string{"--days", "10", dir}, machines...)...); err != nil {
			t.Fatal(err)
		}
		for _, m := range machines {
			f, err := cert.Open(filepath.Join(dir, m))
			if err != nil {
				t.Fatal(err)
			}
			if err := f.Certificate().VerifyHostname(m); err != nil {
				t.Error(err)
			}
			clusters = append(clusters, f.Cluster())
		}
	}
	slices.Sort(clusters)
	if len(slices.Compact(clusters)) != 1 {
		t.Errorf("the machines are in the clusters %v", clusters)
	}
	for _, bad := range [][]string{{dir}, {dir, "../up"}, {dir, "."}, {"--days", "0", dir, "a"}} {
		if run(bad...) == nil {
			t.Errorf("%v is accepted", bad)
		}
	}
}

func TestOptionsFollowArguments(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv("JUBATUS_CLUSTER", "")
	t.Chdir(t.TempDir())
	for _, step := range []struct{ args, err string }{
		{"cert create tls node1 --days 30 node2", ""},
		{"cert create tls node3 --dyas 30", "there is no option --dyas"},
		{"cert issue client --role write", "--name is needed"},
		{"cert issue client --name billing", "this machine is in no cluster"},
		{"token add --name billing --tls tls/node1", ""},
		{"token remove billing --tls tls/node1", ""},
		{"cert create -- -tls node1", ""},
	} {
		app := &cli.App{Commands: []*cli.Command{CertificateCommand(), TokenCommand()}, Writer: io.Discard, ExitErrHandler: func(*cli.Context, error) {}}
		err := app.Run(strings.Fields("jubatus " + step.args))
		if (err == nil) != (step.err == "") || err != nil && !strings.Contains(err.Error(), step.err) {
			t.Errorf("%s: %v, want %q", step.args, err, step.err)
		}
	}
	issued, _ := filepath.Glob("*/*/" + cert.CertFile)
	if want := []string{"-tls/node1/" + cert.CertFile, "tls/node1/" + cert.CertFile, "tls/node2/" + cert.CertFile}; !slices.Equal(issued, want) {
		t.Errorf("issued %q, want %q", issued, want)
	}
	f, err := cert.Open("tls/node1")
	if err != nil {
		t.Fatal(err)
	}
	const day = 24 * time.Hour
	if left := time.Until(f.Certificate().NotAfter).Round(day); left != 30*day {
		t.Errorf("the certificate is valid for %v, want 30 days", left)
	}
}
