package programs

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/logging"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/configs"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/running"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engines"
)

// Standalone is the server of "jubatus serve". It is a Server that chooses its folder and its configuration itself.
type Standalone struct {
	Fresh bool // whether to put aside what the server has learned

	server *server
}

// NewStandalone returns a Standalone with the default options.
func NewStandalone() *Standalone { return &Standalone{server: Server{}.declare()} }

// Flags returns the flags that set the options of the server. features are as for option.Set.Flags.
func (s *Standalone) Flags(features map[string]option.Feature) []cli.Flag {
	return s.server.options.Flags(features)
}

// Run runs a server of a type, or with a model file, and returns its exit code. An error means that it has not begun to start.
func (s *Standalone) Run(typeOrFile string, stdout, stderr io.Writer) (code int, err error) {
	q := &quick{server: s.server, fresh: s.Fresh}
	return q.launch(typeOrFile, stdout, stderr)
}

// quick is one execution of "jubatus serve".
type quick struct {
	*server
	fresh   bool
	subject subject
	home    home
}

func (q *quick) launch(typeOrFile string, stdout, stderr io.Writer) (code int, err error) {
	if q.subject, err = subjectOf(typeOrFile); err != nil {
		return 0, err
	}
	q.typ = q.subject.typ
	q.program = "juba" + q.typ
	q.factory, _ = engines.Lookup(q.typ)
	q.stdout, q.stderr = stdout, stderr
	q.listAs("serve " + cmp.Or(q.subject.model, q.typ))
	q.serving = func() { q.welcome(q.subject, q.home) }
	if err := q.plan(); err != nil {
		return 0, err
	}
	return q.run(
		q.identify, q.settleMemory, q.check, q.validate, // these steps change no files
		q.createHome, q.openLog, q.pruneHomes, q.openAudit, q.main), nil
}

// plan chooses the folder and the defaults that do not need its files. It changes nothing.
func (q *quick) plan() (err error) {
	has := q.options.Given
	switch {
	case has("zookeeper") || has("cluster"):
		return errors.New("this command starts a single server; jubatus up starts a cluster")
	case q.fresh && has("state"):
		return errors.New("--fresh cannot be combined with --state; choose a new directory instead")
	case has("model_file") || has("configpath") && q.subject.model != "":
		return errors.New("a model file has its own configuration, and takes the place of TYPE: jubatus serve MODEL")
	}
	if q.home, err = chooseHome(q.subject.name, q.Port, q.fresh && !q.configTest); err != nil {
		return err
	}
	err = errors.Join(
		q.options.Default("state", q.home.state()),
		q.options.Default("thread", strconv.Itoa(daemon.Threads())),
	)
	if !has("listen_if") {
		err = errors.Join(err, q.options.Default("listen_addr", "127.0.0.1"))
	}
	if q.subject.model != "" {
		err = errors.Join(err, q.options.Default("model_file", q.subject.model))
	}
	if !has("datadir") || filepath.Clean(q.dataDir) == q.home.path {
		q.dataDir = "" // set again once the folder exists
	}
	_, continues := storedConfig(q.typ, q.state)
	if (!continues || q.home.replaces) && q.state != noState && !has("keep_every") {
		err = errors.Join(err, q.options.Default("keep_for", versions.Default.For.String()))
	}
	return err
}

// validate returns an error for what would stop the server only after it has changed its folder.
func (q *quick) validate() error {
	err := cmp.Or(
		q.Validate(q.home.path),
		mix.Known(q.mixer),
		q.home.checkOutside(q.configPath, q.modelPath, q.dataDir, q.LogConfig, q.LogDir, q.Coordination.TLS),
		q.checkPort(),
	)
	if err != nil {
		return err
	}
	if err := q.checkModel(); err != nil {
		return err
	}
	return q.checkLogConfig() // last, because it creates the log
}

// checkModel returns an error if the server cannot start with the user's configuration. A model file can be large,
// so it is only test-loaded if the folder is to be replaced.
func (q *quick) checkModel() error {
	if q.configTest || q.configPath == "" && (q.modelPath == "" || !q.home.replaces) {
		return nil
	}
	n, err := q.newServer()
	if err != nil {
		return err
	}
	return n.Test(context.Background(), io.Discard)
}

// checkLogConfig returns an error if the log configuration cannot be used.
func (q *quick) checkLogConfig() error {
	if q.LogConfig == "" {
		return nil
	}
	if q.LogFile != "" {
		return errTwoLogs
	}
	mode, _ := q.mode() // it has been validated
	log, err := logging.Open(q.LogConfig, mode, q.logVariable)
	if err != nil {
		return fmt.Errorf("--log_config: %w", err)
	}
	return log.Close()
}

// checkPort returns an error unless the server can listen.
func (q *quick) checkPort() error {
	err := daemon.CheckPort(q.bind, q.Port)
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("port %d is in use, perhaps by another server; --port chooses another one", q.Port)
	}
	return err
}

// createHome makes the folder, and chooses the defaults that are in it.
func (q *quick) createHome() error {
	if err := q.home.create(); err != nil {
		return err
	}
	if q.modelPath == "" && q.configPath == "" {
		file, err := q.home.configFile(q.typ, q.state)
		if err != nil {
			return err
		}
		q.configPath = file // also replaces an option that was given as empty
		if err := q.options.Default("configpath", file); err != nil {
			return err
		}
	}
	q.dataDir = cmp.Or(q.dataDir, q.home.path)
	err := q.options.Default("datadir", q.dataDir)
	if q.Daemon && !q.options.Given("log_config") {
		err = errors.Join(err, q.options.Default("log_file", filepath.Join(q.home.path, "log")))
	}
	return cmp.Or(err, resolve(&q.dataDir), resolve(&q.configPath))
}

// pruneHomes limits the folders that earlier contents of the model file have left. A failure does not stop the server.
func (q *quick) pruneHomes() error {
	if q.subject.model == "" || q.configTest {
		return nil
	}
	if q.state != q.home.state() {
		q.home.forgetSource() // the folder will have no lock, so it could be pruned while this server uses it
		return nil
	}

	model, err := filepath.Abs(q.subject.model)
	if err == nil {
		err = errors.Join(q.home.noteSource(model), q.home.pruneEarlier(model))
	}
	if err != nil {
		q.logger.Warn("cannot limit the folders of earlier model files: " + err.Error())
	}
	return nil
}

// subject is what "jubatus serve" starts.
type subject struct {
	typ   string
	model string // the path of the file; empty for the starter configuration
	name  string // the name of its folder
}

// subjectOf returns the subject for the name of a type or a model file. Each content of a model file has its own
// state, so that a retrained file takes effect.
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
		if err = modelfile.Unusable(arg, err); errors.Is(err, modelfile.ErrOtherFile) {
			err = fmt.Errorf("%w. For a configuration, add --config to a TYPE", err)
		}
		return subject{}, err
	}
	if _, ok := engines.Lookup(system.Type); !ok {
		return subject{}, fmt.Errorf("%s is a model of the unknown type %q", arg, system.Type)
	}
	return subject{system.Type, arg, fmt.Sprintf("%s-%x", system.Type, sum.Sum(nil)[:8])}, nil
}

// listAs makes "jubatus status" list the server with a command.
func (r *server) listAs(command string) {
	r.listed = func() running.Process {
		options := r.options.Args("daemon", "listen_addr", "listen_if", "model_file")
		return running.Process{
			Port: r.Port, Address: r.addr, Command: command, Dir: r.stateDir,
			Bind: r.bind, Restart: append([]string{"serve", cmp.Or(r.modelPath, r.typ)}, options...),
		}
	}
}
