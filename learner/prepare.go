package learner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/edition"
	"github.com/jubatus/jubatus-go/learner/modelfile"
)

// maxSetting is the maximum length of a setting in the log.
const maxSetting = 900

// logStartup logs the program and its settings.
func (n *Node) logStartup() {
	o := &n.opts
	var b strings.Builder
	fmt.Fprintf(&b, "starting %s %s RPC server at %s:%d", o.Program, o.Version, o.Addr, o.Port)
	mode := "standalone mode"
	if n.cluster != nil {
		mode = "multinode mode"
	}
	count := func(n int) string {
		if n == 0 {
			return "disabled"
		}
		return strconv.Itoa(n)
	}
	for _, line := range [][2]string{
		{"pid", strconv.Itoa(os.Getpid())},
		{"user", procinfo.User()},
		{"mode", mode},
		{"timeout", n.timeout()},
		{"thread", strconv.Itoa(o.Threads)},
		{"datadir", o.DataDir},
		{"logdir", o.LogDir},
		{"log config", o.LogConfig},
		{"zookeeper", o.Coordinator},
		{"name", o.Name},
		{"interval sec", count(o.IntervalSec)},
		{"interval count", count(o.IntervalCount)},
		{"zookeeper timeout", strconv.Itoa(o.ZooKeeperTimeout)},
		{"interconnect timeout", strconv.Itoa(o.InterconnectTimeout)},
		{"program version", version.Program},
	} {
		fmt.Fprintf(&b, "\n    %-21s: %s", line[0], activity.Visible(line[1], maxSetting))
	}
	n.log.InfoContext(activity.Lines, b.String())
}

// timeout returns the idle timeout in seconds.
func (n *Node) timeout() string { return strconv.Itoa(int(n.opts.Timeout.Seconds())) }

// prepare does everything before the port is opened. A test changes nothing in
// the cluster. Errors that have already been logged are *daemon.ExitError.
func (n *Node) prepare(ctx context.Context, test bool) error {
	if n.cluster != nil {
		if err := n.cluster.join(ctx); err != nil {
			return err
		}
		n.log.Info("joining to the cluster " + n.opts.Name)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err := n.configure(ctx, test); err != nil {
		return err
	}
	if n.opts.State != "" && !test {
		var err error
		if n.durable, err = n.newStore(ctx); err != nil {
			return err
		}
	}
	if err := n.registerMethods(); err != nil {
		return err
	}
	n.report() // so that there is one
	if n.cluster != nil {
		if err := n.cluster.attach(n); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// configure finds the configuration and builds the engine.
func (n *Node) configure(ctx context.Context, test bool) error {
	o := &n.opts
	n.configPath = o.ConfigPath
	switch {
	case n.cluster != nil:
		return n.configureFromCluster(ctx, test)
	case o.ModelPath != "":
		if o.ConfigPath != "" {
			n.log.Info("both model file and configuration are specified; using configuration from model file")
		}
		return n.startFrom(o.ModelPath)
	default:
		text, err := n.readConfig()
		if err != nil {
			return err
		}
		return n.build(text, o.ConfigPath, false)
	}
}

// readConfig reads the local file.
func (n *Node) readConfig() (string, error) {
	path := n.opts.ConfigPath
	n.log.Info("load config from local file: " + path)
	text, err := os.ReadFile(path)
	if err != nil {
		err = &config.FileError{Path: path, Err: config.RuntimeError("can not read config file"), Cause: err}
		return "", n.configError("exception when loading config file: "+config.Diagnostic(err), err)
	}
	n.log.InfoContext(activity.Lines, "config loaded: "+string(text))
	return string(text), nil
}

// configureFromCluster builds the engine from the cluster's configuration. If
// the node has a configuration file, it must be equal to that, or is stored if
// the cluster has none.
func (n *Node) configureFromCluster(ctx context.Context, test bool) error {
	o := &n.opts
	var own string
	var ownValue *config.Value
	if o.ConfigPath != "" {
		var err error
		if own, err = n.readConfig(); err != nil {
			return err
		}
		// Never store an invalid configuration in the tree.
		if err := n.build(own, o.ConfigPath, false); err != nil {
			return err
		}
		ownValue = n.config
	}
	offer := own
	if test {
		offer = ""
	}
	n.log.Info("load config from zookeeper: " + o.Coordinator)
	text, path, err := n.cluster.config(ctx, offer)
	n.configPath = path
	if errors.Is(err, errNoConfig) {
		if own != "" {
			return nil // a test does not store it
		}
		text := config.RuntimeError(errNoConfig.Error() + ": " + path).Diagnostic()
		return n.configError("exception when loading config file: "+text, err)
	}
	if err != nil {
		return err
	}
	n.log.Info("get config from zookeeper: " + path)
	n.log.InfoContext(activity.Lines, "config loaded: "+text)
	// It is that of the local file or an error if there is one.
	if err := n.build(text, "<zookeeper>", ownValue == nil); err != nil {
		return err
	}
	if ownValue != nil && !config.Equal(ownValue, n.config) {
		err := config.RuntimeError("config file differs from the cluster's config")
		err.Messages = []string{o.ConfigPath + ": " + own, path + ": " + text}
		return n.configError("exception when loading config file: "+err.Diagnostic(), err)
	}
	return nil
}

// build builds the engine from a configuration. source is where it was read
// from, for the log; remote is that of engine.Env.
func (n *Node) build(text, source string, remote bool) error {
	v, err := config.Parse([]byte(text))
	var syntax *config.SyntaxError
	if errors.As(err, &syntax) {
		return n.configError("syntax error in configuration: "+activity.Visible(source+":"+syntax.Error(), maxSetting), err)
	}
	if err != nil {
		return &config.FileError{Path: source, Err: err}
	}
	e, err := n.newEngine(v, remote)
	if err != nil {
		return &config.FileError{Path: source, Err: err}
	}
	if name := edition.Outdated(v); name != "" {
		n.log.Info(fmt.Sprintf(`the configuration uses %q in edition 1; "edition": 2 is recommended for new models (docs/editions.md)`, name))
	}
	n.config, n.configText, n.engine = v, text, e
	return nil
}

func (n *Node) newEngine(cfg *config.Value, remote bool) (engine.Engine, error) {
	env := engine.Env{ID: n.opts.id(), Now: n.opts.Now, Log: n.log, RemoteConfig: remote}
	if n.cluster != nil {
		env.Cluster, env.Foreign, env.Peers = true, n.opts.Foreign, n.cluster
		env.Clears = func() uint64 { return n.common.Clears }
	}
	return n.factory(cfg, env)
}

// startFrom builds the engine with the configuration and the model of a file.
func (n *Node) startFrom(path string) error {
	n.log.Info("starting load from " + path)
	f, err := modelfile.Read(path)
	if err != nil {
		return err
	}
	if err := n.build(f.System.Config, path, false); err != nil {
		return err
	}
	if err := f.CheckType(n.opts.Type); err != nil {
		return err
	}
	return n.adopt(f, path, changes.Model.Cleared)
}
