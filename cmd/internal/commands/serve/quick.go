package serve

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/urfave/cli/v2"
	"golang.org/x/sys/unix"

	"github.com/jubatus/jubatus-go/cmd/internal/commands/running"
	configs "github.com/jubatus/jubatus-go/cmd/internal/commands/starter"
	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/checkpoint"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/durable"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/learner/modelfile"
)

// Command returns "jubatus serve", which starts a standalone server without any preparation.
func Command() *cli.Command {
	return &cli.Command{
		Name:      "serve",
		Usage:     "start a server of a type, or with a model file",
		UsageText: "jubatus serve TYPE|MODEL [--port PORT] [--fresh] [--daemon] [OPTION...]",
		Description: `Starts a server on port 9199 that only this machine can reach, and that continues
with what it has learned when it is started again:

   jubatus serve classifier
   jubatus serve iris.jubatus

TYPE is one of ` + configs.Types() + `.

It also takes the options of the original's servers: see jubatus jubaclassifier --help.`,
		Flags: []cli.Flag{ // for the help text
			&cli.IntFlag{Name: "port", Value: 9199, Usage: "the `PORT` to listen on"},
			&cli.StringFlag{Name: "config", Usage: "`FILE` with the configuration of a TYPE; default: that of its state, or of jubatus config TYPE"},
			&cli.StringFlag{Name: "state", Usage: "`DIR` in which it keeps what it learns, or none; default: one in ~/.local/state/jubatus/serve"},
			&cli.BoolFlag{Name: "fresh", Usage: "put aside what the server has learned, and start again"},
			&cli.StringFlag{Name: "keep_every", Usage: "`TIME` between versions of a model that changes, such as 10m; new models: 1h"},
			&cli.StringFlag{Name: "keep_for", Usage: "`TIME` for which versions are kept, such as 30d, or 0 for none; new models: 7d"},
			&cli.BoolFlag{Name: "daemon", Usage: "continue in the background"},
		},
		SkipFlagParsing: true,
		Action: func(c *cli.Context) error {
			if slices.Contains(c.Args().Slice(), "--help") || slices.Contains(c.Args().Slice(), "-h") {
				return cli.ShowSubcommandHelp(c)
			}
			code, err := quickly(c.Args().Slice(), c.App.Writer, c.App.ErrWriter)
			if err != nil {
				return cli.Exit("jubatus serve: "+err.Error(), 1)
			}
			if code != 0 {
				return cli.Exit("", code)
			}
			return nil
		},
	}
}

// subject is what "jubatus serve" starts.
type subject struct {
	typ   string
	model string // the path of the file; empty for the starter configuration
	name  string // of its folder
}

// subjectOf returns the subject with the name of a type or a file. A model file has a state of its own
// for each content, so that one that was learned again is used.
func subjectOf(arg string) (subject, error) {
	if _, ok := engines.Lookup(arg); ok {
		return subject{typ: arg, name: arg}, nil
	}
	if _, err := os.Stat(arg); errors.Is(err, fs.ErrNotExist) {
		return subject{}, fmt.Errorf("%q is neither a file nor one of the types %s", arg, configs.Types())
	}
	sum := sha256.New()
	system, err := modelfile.Copy(sum, arg)
	if err != nil {
		return subject{}, fmt.Errorf("%s is not a model file: %w. For a configuration, add --config to a TYPE", arg, err)
	}
	if _, ok := engines.Lookup(system.Type); !ok {
		return subject{}, fmt.Errorf("%s is a model of the unknown type %q", arg, system.Type)
	}
	return subject{system.Type, arg, fmt.Sprintf("%s-%x", system.Type, sum.Sum(nil)[:8])}, nil
}

// aliases maps the names that options have in other commands to the original's.
var aliases = map[string]string{"--port": "--rpc-port", "--config": "--configpath"}

// quickly runs the server for the arguments of "jubatus serve", and returns its exit code.
func quickly(args []string, stdout, stderr io.Writer) (int, error) {
	fresh := slices.Contains(args, "--fresh")
	args = slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "--fresh" })
	if len(args) == 0 || strings.HasPrefix(args[0], "-") {
		return 0, errors.New("the first argument is a TYPE or a MODEL, for example: jubatus serve classifier. The types are " + configs.Types())
	}
	what, err := subjectOf(args[0])
	if err != nil {
		return 0, err
	}
	args = args[1:]
	for i, arg := range args {
		if name, _, _ := strings.Cut(arg, "="); aliases[name] != "" {
			args[i] = aliases[name] + arg[len(name):]
		}
	}
	factory, _ := engines.Lookup(what.typ)
	command := Server{Type: what.typ, Factory: factory, Called: "jubatus serve " + what.typ, Stdout: stdout, Stderr: stderr}
	given := command.declare()
	if err := given.options.Parse(args); err != nil {
		return given.options.Explain(stderr, err), nil
	}
	defaults, folder, err := what.prepare(given, fresh)
	if err != nil {
		return 0, err
	}
	r := command.declare()
	r.listAs("serve " + cmp.Or(what.model, what.typ))
	r.serving = func() { r.welcome(what, folder) }
	return r.execute(append(defaults, args...), r.check, r.main), nil
}

// listAs makes "jubatus status" list the server with a command.
func (r *server) listAs(command string) {
	r.listed = func() running.Process {
		return running.Process{Port: *r.port, Address: r.addr, Command: command, Dir: r.stateDir}
	}
}

// home is the folder with the state of a server, its configuration and its saved models.
type home struct {
	path      string
	continues bool // whether it has a state
}

func (h home) state() string { return filepath.Join(h.path, "state") }

// prepare makes the folder of a server, and returns the options that the user has not given.
func (s subject) prepare(given *server, fresh bool) (defaults []string, h home, err error) {
	has := given.options.Given
	bind := "127.0.0.1"
	switch {
	case has("zookeeper") || has("cluster"):
		return nil, h, errors.New("this command starts a single server; jubatus up starts a cluster")
	case fresh && has("state"):
		return nil, h, errors.New("--fresh cannot be combined with --state; choose a new directory instead")
	case has("model_file") || has("configpath") && s.model != "":
		return nil, h, errors.New("a model file has its own configuration, and takes the place of TYPE: jubatus serve MODEL")
	case has("listen_addr") || has("listen_if"):
		bind = *given.listenAddr
	default:
		defaults = []string{"--listen_addr", bind}
	}
	if l, err := daemon.Listen(bind, *given.port); errors.Is(err, syscall.EADDRINUSE) {
		return nil, h, fmt.Errorf("port %d is in use, perhaps by another server; --port chooses another one", *given.port)
	} else if err == nil {
		l.Close()
	}
	if h, err = chooseHome(s.name, *given.port, fresh); err != nil {
		return nil, h, err
	}
	state, file := h.state(), ""
	if has("state") {
		state = *given.state
	}
	if s.model == "" && !has("configpath") {
		if file, err = h.configFile(s.typ, state); err != nil {
			return nil, h, err
		}
	}
	for _, o := range [][2]string{{"state", state}, {"datadir", h.path}, {"configpath", file}} {
		if o[0] == "configpath" && s.model != "" {
			o = [2]string{"model_file", s.model}
		}
		if !has(o[0]) {
			defaults = append(defaults, "--"+o[0], o[1])
		}
	}
	if _, continues := storedConfig(s.typ, state); !continues && state != noState && !has("keep_every") && !has("keep_for") {
		defaults = append(defaults, "--keep_for", versions.Default.For.String())
	}
	if *given.daemon && !has("log_file") && !has("log_config") {
		defaults = append(defaults, "--log_file", filepath.Join(h.path, "log"))
	}
	return defaults, h, nil
}

// configFile returns a file with the configuration of the model in a state directory. If that has no
// model yet, it is the starter, which differs between releases.
func (h home) configFile(typ, state string) (string, error) {
	text, continues := storedConfig(typ, state)
	if !continues {
		text, _ = docs.Starter(typ)
	}
	path := filepath.Join(h.path, "config.json")
	if state != h.state() { // servers with other directories share this folder
		path = filepath.Join(h.path, fmt.Sprintf("config-%.8x.json", sha256.Sum256(text)))
	} else if edited, err := os.ReadFile(path); err == nil && continues {
		if v, err := config.Parse(edited); err == nil && durable.Keeps(typ, string(text), v) {
			return path, nil
		}
	}
	return path, files.Replace(path, text)
}

// storedConfig returns the configuration of the newest readable checkpoint in a state directory. The
// server reports what is wrong with a directory.
func storedConfig(typ, state string) (text []byte, ok bool) {
	if state == noState {
		return nil, false
	}
	list, _ := checkpoint.List(state) //nolint:errcheck // see above
	for _, next := range list {
		if info, err := checkpoint.Describe(state, next); err == nil && info.Type == typ {
			return []byte(info.Config), true
		}
	}
	return nil, false
}

// chooseHome makes the folder with a name. While another server uses that, and from then on, a server
// has a folder for its port. With fresh, an existing folder replaces the one that ends in ".previous".
func chooseHome(name string, port int, fresh bool) (home, error) {
	base, err := files.StateDir()
	if err != nil {
		return home{}, err
	}
	h, own := home{path: filepath.Join(base, "serve", name)}, home{path: filepath.Join(base, "serve", name+"-port"+strconv.Itoa(port))}
	if _, err := os.Stat(own.path); err == nil || h.inUse() {
		h = own
	}
	_, err = os.Stat(h.state())
	if h.continues = err == nil && !fresh; err == nil && fresh {
		if h.inUse() {
			return h, fmt.Errorf("another server uses %s", h.path)
		}
		if err := errors.Join(os.RemoveAll(h.path+".previous"), os.Rename(h.path, h.path+".previous")); err != nil {
			return h, err
		}
	}
	return h, os.MkdirAll(h.path, 0o700)
}

// inUse reports whether a server has locked the state directory.
func (h home) inUse() bool {
	f, err := os.Open(filepath.Join(h.state(), "lock"))
	if err != nil {
		return false
	}
	defer f.Close()
	return errors.Is(unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB), unix.EWOULDBLOCK)
}

// firstCalls are methods with arguments for an empty server of each type.
var firstCalls = map[string][2]string{
	"anomaly":          {"add", `{"cpu": 24}`},
	"bandit":           {"register_arm", `"red"`},
	"burst":            {"get_all_keywords"},
	"classifier":       {"train", `[["spam", {"text": "cheap pills"}], ["ham", {"text": "see you at lunch"}]]`},
	"clustering":       {"push", `[["a", {"x": 1}]]`},
	"graph":            {"create_node", `[]`},
	"nearest_neighbor": {"set_row", `["a", {"x": 1}]`},
	"recommender":      {"update_row", `["ann", {"dune": 5}]`},
	"regression":       {"train", `[[900, {"rooms": 2}]]`},
	"stat":             {"push", `["latency", 12.5]`},
	"weight":           {"update", `{"text": "hello"}`},
}

// welcome says how to use a server that has started.
func (r *server) welcome(s subject, h home) {
	addr, scheme := net.JoinHostPort(r.addr, strconv.Itoa(*r.port)), "http://"
	if r.certs != nil {
		scheme = "https://"
	}
	call := firstCalls[s.typ]
	if s.model != "" || h.continues { // an example would spoil the model
		call = [2]string{map[bool]string{true: "get_columns", false: "get_status"}[s.model != "" && hasColumns(s.model)]}
	}
	request := scheme + addr + "/v1/" + call[0]
	if call[1] != "" {
		request += " -d '" + call[1] + "'"
	}
	fmt.Fprintf(r.stdout, "\nThe %s server is ready. Its page is %s%s/. Try:\n\n  curl %s\n\n", s.typ, scheme, addr, request)
	switch {
	case r.stateDir == "":
	case h.continues && r.stateDir == h.state():
		fmt.Fprintf(r.stdout, "It continues with what it has learned before, which is in %s. --fresh starts again.\n", r.stateDir)
	default:
		fmt.Fprintf(r.stdout, "It keeps what it learns in %s.\n", r.stateDir)
	}
	if *r.logFile != "" {
		fmt.Fprintf(r.stdout, "Its log is %s.\n", *r.logFile)
	}
	if r.daemonPID != 0 {
		fmt.Fprint(r.stdout, stopHint(r.daemonPID, *r.port))
	}
}

// hasColumns reports whether the configuration of a model file declares columns.
func hasColumns(path string) bool {
	system, err := modelfile.Describe(path)
	return err == nil && strings.Contains(system.Config, `"columns"`)
}
