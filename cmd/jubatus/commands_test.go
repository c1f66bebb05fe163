package main

import (
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/integration/testkit/servertest"
)

// user has a working directory and a state directory, which a refused command must leave alone.
type user struct {
	t    *testing.T
	root string
	home string // of "jubatus serve classifier"
}

func newUser(t *testing.T) user {
	root := t.TempDir()
	t.Chdir(root)
	t.Setenv("XDG_STATE_HOME", filepath.Join(root, "state"))
	u := user{t, root, filepath.Join(root, "state", "jubatus", "serve", "classifier")}
	starter, _ := docs.Starter("classifier")
	for path, content := range map[string]string{
		u.home + "/state/journal":                                 "what it has learned",
		u.home + "/config.json":                                   string(starter),
		u.home + ".20260102T030405.000000.previous/state/journal": "what it had learned before",
		u.home + ".20260102T030405.000000.previous/config.json":   string(starter),
		"wrong.json": `{"method": "none"}`,
		"rows.csv":   "x,y\n1,a\n2,b\n3,a\n4,b\n",
	} {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return u
}

// files returns the content of all files by path, and "" for directories.
func (u user) files() map[string]string {
	all := map[string]string{}
	err := filepath.WalkDir(u.root, func(path string, _ fs.DirEntry, err error) error {
		content, _ := os.ReadFile(path)
		all[path] = string(content)
		return err
	})
	if err != nil {
		u.t.Fatal(err)
	}
	return all
}

// expect runs a command line, and demands an exit code and a part of its output.
func (u user) expect(code int, part string, words ...string) {
	u.t.Helper()
	var out strings.Builder
	if got := run(append([]string{"jubatus"}, words...), &out, &out); got != code || !strings.Contains(out.String(), part) {
		u.t.Errorf("%q: exit code %d, %.400q; want %d, %q", words, got, &out, code, part)
	}
}

// unchanged is like expect, and demands that no file changes.
func (u user) unchanged(code int, part string, words ...string) {
	u.t.Helper()
	before := u.files()
	u.expect(code, part, words...)
	if diff := cmp.Diff(before, u.files()); diff != "" {
		u.t.Fatalf("%q has changed files: %s", words, diff)
	}
}

// leaves calls f for each command without subcommands, except for the original's programs.
func leaves(parent []string, commands []*cli.Command, f func(path []string, c *cli.Command)) {
	for _, c := range commands {
		path := append(slices.Clone(parent), c.Name)
		switch {
		case len(c.Subcommands) > 0:
			leaves(path, c.Subcommands, f)
		case c.Category != categoryOriginal && c.Category != categoryServers && c.Category != categoryProxies:
			f(path, c)
		}
	}
}

func TestAllCommands(t *testing.T) {
	u := newUser(t)
	addr := porttest.Addr(t)
	starter, _ := docs.Starter("classifier")
	server, err := servertest.Start("classifier", string(starter), t.TempDir(), addr)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Stop()
	_, port, _ := net.SplitHostPort(addr)
	forms := []string{addr, "http://" + addr + "/", "https://" + addr, "localhost:" + port, port}

	// These commands take the address of a server. With the others, a model's name or a file may be a number.
	type use struct {
		words     string
		code      int
		output    string
		portAlone bool
	}
	uses := map[string]use{
		"bench":          {"ADDR --method classify --duration 50ms --warmup 0s --timeout 1m", 0, "classify", true},
		"call":           {"ADDR name get_config --timeout 1m", 0, "adaptive", true},
		"health":         {"ADDR --timeout 1m", 0, "is ready", true},
		"learn":          {"rows.csv --server ADDR --label y --force", 0, "this trains a classifier", true},
		"top":            {"ADDR --once", 0, "classifier", true},
		"predict":        {"ADDR rows.csv --format json", 0, `"x":1`, false},
		"model history":  {"ADDR --format text", 0, "keeps no versions", false},
		"model rollback": {"ADDR --to last", 1, "keeps no versions", false},
		"model export":   {"ADDR --at last", 1, "keeps no versions", false},
	}

	commands := registerCommands(func(name string) string { return name }, io.Discard, io.Discard).commands
	leaves(nil, commands, func(path []string, c *cli.Command) {
		name := strings.Join(path, " ")
		var args []string
		for range strings.Fields(c.ArgsUsage) {
			args = append(args, "classifier")
		}
		if name == "serve" {
			args = append(args, "--fresh")
		}
		for i := range len(args) + 1 {
			with := func(words ...string) []string { return slices.Concat(path, args[:i], words, args[i:]) }
			u.unchanged(0, "jubatus "+name+" - ", with("--help")...)
			u.unchanged(0, "jubatus "+name+" - ", with("--wrong", "-h")...)
			u.unchanged(1, "jubatus "+name+": there is no option --wrong", with("--wrong")...)
		}
		for _, f := range c.Flags { // each is read after the arguments
			trailing := slices.Concat(path, args, []string{"--" + f.Names()[0]})
			switch f.(type) {
			case *cli.BoolFlag, *cli.DurationFlag, *cli.Float64Flag, *cli.IntFlag, *cli.Uint64Flag:
				trailing[len(trailing)-1] += "=wrong"
				u.unchanged(1, fmt.Sprintf("jubatus %s: --%s is ", name, f.Names()[0]), trailing...)
			default:
				u.unchanged(1, "needs a value", trailing...)
			}
		}
		use, ok := uses[name]
		if !ok && (strings.Contains(c.ArgsUsage, "HOST:PORT") || slices.ContainsFunc(c.Flags, func(f cli.Flag) bool { return f.Names()[0] == "token" })) {
			t.Errorf("%s calls a server, but its addresses are not tested", name)
		}
		for _, form := range forms {
			if ok && (form != port || use.portAlone) {
				u.expect(use.code, use.output, slices.Concat(path, strings.Fields(strings.ReplaceAll(use.words, "ADDR", form)))...)
			}
		}
	})
}

// These command lines can be parsed, and are refused only by the checks of their commands.
func TestRefusedStartsChangeNothing(t *testing.T) {
	u := newUser(t)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	_, takenPort, _ := net.SplitHostPort(taken.Addr().String())
	port := porttest.Reserve(t, 4)
	for options, want := range map[string]string{
		"--keep_for 7days":                    "7days",
		"--keep_every 1h --keep_for never":    "never",
		"--port 0":                            "--port cannot be 0",
		"--port " + takenPort:                 "is in use",
		"--config missing.json":               "missing.json",
		"--config wrong.json":                 "unsupported method",
		"--sync sometimes":                    "--sync is process, second or always",
		"--memory 2":                          "at least 32MB",
		"--max_model big":                     "at least 32MB",
		"--mixer none":                        "none",
		"--plain everyone":                    "everyone",
		"--http_origins nowhere":              "nowhere",
		"--file_mode 0777":                    "file_mode",
		"--listen_if none0":                   "interface",
		"--tls missing":                       "missing",
		"--datadir missing":                   "missing",
		"--log_file missing/log":              "can't write to the log file",
		"--log_file log --audit missing/file": "can't write to the audit file",
		"--log_config wrong.json":             "--log_config",
		"--replace_config":                    "needs a cluster",
		"--zookeeper 127.0.0.1:1":             "single server",
	} {
		for _, start := range []string{"classifier --fresh", "classifier --fresh --daemon", "regression"} {
			u.unchanged(exitCode(options), want, strings.Fields(fmt.Sprintf("serve %s --port %d %s", start, port, options))...)
		}
	}
	for _, folder := range []string{u.home, u.home + ".20260102T030405.000000.previous"} {
		u.unchanged(1, "--fresh could remove", "serve", "classifier", "--port", strconv.Itoa(port), "--fresh", "--config", folder+"/config.json")
	}
	u.unchanged(0, "jubatus-go", "serve", "classifier", "--fresh", "--version")
	u.unchanged(0, "Configuration OK", "serve", "classifier", "--port", strconv.Itoa(port), "--fresh", "-Tf", u.home+"/config.json")
	u.unchanged(1, `warning: the argument "iris.jubatus" is ignored`, "serve", "classifier", "iris.jubatus", "--memory", "2")

	for options, want := range map[string]string{
		"--voters 4":             "--voters",
		"--sync sometimes":       "--sync is process, second or always",
		"--server_memory 0%":     "--server_memory",
		"--plain everyone":       "everyone",
		"--http_origins nowhere": "nowhere",
		"--audit missing/file":   "can't write to the audit file",
		"--log_file .":           "can't write to the log file",
		"--join nowhere":         "--join",
	} {
		const up = "up --address 127.0.0.1 --gateway_port 0 --port %d --coord_port %d %s"
		u.unchanged(1, want, strings.Fields(fmt.Sprintf(up, port, port+2, options))...)
	}
}

// exitCode returns that of a refused server. It is the original's for errors before the log is open.
func exitCode(options string) int {
	if strings.HasPrefix(options, "--listen_if") {
		return 255
	}
	return 1
}
