package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/logging"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/disk/newmodel"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// configTool is one execution of jubaconfig.
//
// Results and errors are written to standard output, as in the original Jubatus, and
// log lines to standard error. The output of "jubaconfig -c read" can therefore
// be redirected to a file.
type configTool struct {
	coordination.Tool
	command, file, typ, name *string
	log                      *slog.Logger
}

// jubaconfig runs the program jubaconfig and returns its exit code. On SIGINT or SIGTERM, the program stops and
// releases the locks that it holds in the coordination service.
func jubaconfig(t coordination.Tool, args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	o := option.New(t.Called)
	r := &configTool{
		Tool:    t,
		command: o.Required("cmd", 'c', "command to operate config (write|read|delete|list)"),
		file:    o.String("file", 'f', "[write] config file to set", ""),
		typ:     o.String("type", 't', "[write|read|delete] learning machine type", ""),
		name:    o.String("name", 'n', "[write|read|delete] learning machine name", ""),
		log:     logging.New(t.Stderr).Logger(),
	}
	zookeeper := o.String("zookeeper", 'z', "ZooKeeper location environment: 'ZK' is available instead", "")
	o.Bool("debug", 'd', "debug mode (obsolete)")
	cluster := coordination.DeclareCluster(o)
	tls := coordination.DeclareTLS(o)
	if err := o.Parse(args); err != nil {
		return o.Explain(t.Stderr, err)
	}
	o.WarnOfIgnored(t.Stderr)
	location, err := t.Locate(*zookeeper, *cluster, *tls)
	if err != nil {
		return t.UsageError(o, err.Error())
	}
	if text := r.usageProblem(); text != "" {
		return t.UsageError(o, text)
	}

	execute := func(c coord.Coordinator) error { return r.execute(ctx, c) }
	if *r.command != "read" && *r.command != "list" {
		trail := coordination.NewTrail("jubaconfig "+*r.command, args, location, t.Stderr)
		trail.Event.Subject = *r.typ + "/" + *r.name
		trail.Event.Model = *r.name
		execute = trail.Around(ctx, execute)
	}
	if err := t.With(ctx, location, execute); err != nil {
		return t.Fail(err)
	}
	return 0
}

// usageProblem returns a message that says what is wrong with the command line, or "".
func (r *configTool) usageProblem() string {
	switch *r.command {
	case "write", "read", "delete":
		if *r.typ == "" || *r.name == "" {
			return fmt.Sprintf("can't excute %s without type and name specified\ntype: %s name: %s", *r.command, *r.typ, *r.name)
		}
		if !coord.ValidName(*r.typ) || !coord.ValidName(*r.name) {
			return fmt.Sprintf("neither type nor name can hold a slash\ntype: %s name: %s", *r.typ, *r.name)
		}
		return ""
	case "list":
		return ""
	default:
		return "unknown cmd: " + *r.command
	}
}

// execute runs the subcommand that the command line has selected, on the coordination service c.
func (r *configTool) execute(ctx context.Context, c coord.Coordinator) error {
	if *r.command == "write" || *r.command == "delete" {
		if err := wanted.Refuse(ctx, c, *r.typ, *r.name); err != nil {
			return err
		}
	}
	switch *r.command {
	case "write":
		return r.writeConfig(ctx, c)
	case "read":
		return r.printConfig(ctx, c)
	case "delete":
		return r.deleteConfig(ctx, c)
	default:
		return r.listConfigs(ctx, c)
	}
}

// writeConfig stores a configuration after checking only its JSON syntax. Its keys and values are checked by the
// servers when they start.
func (r *configTool) writeConfig(ctx context.Context, c coord.Coordinator) error {
	if err := coord.Prepare(ctx, c, *r.typ, *r.name); err != nil {
		return err
	}
	text, err := os.ReadFile(*r.file)
	if err != nil {
		e := config.RuntimeError(fmt.Sprintf("can't read %s .", *r.file))
		e.Messages = []string{err.Error()}
		return e
	}
	if len(text) == 0 {
		return errors.New("config is empty")
	}
	var syntax *config.SyntaxError
	switch _, err := config.Parse(text); {
	// The text of a syntax error starts with its position, so it follows the file's name without a space.
	case errors.As(err, &syntax):
		return config.RuntimeError(fmt.Sprintf("syntax error in configuration: %s:%v", *r.file, err))
	case err != nil:
		return config.RuntimeError(fmt.Sprintf("syntax error in configuration: %s: %v", *r.file, err))
	}
	if newmodel.Open(*r.typ, string(text)) {
		stored, err := coord.ReadConfig(ctx, c, *r.typ, *r.name)
		if err != nil && !errors.Is(err, coord.ErrNoNode) {
			return err
		}
		text = []byte(newmodel.Config(*r.typ, string(text), string(stored)))
	}

	if refusal := coord.WriteConfig(ctx, c, *r.typ, *r.name, text); refusal != nil {
		// Running servers only forbid a change. After the service has lost their configuration, it is missing, or they have
		// stored it again already.
		stored, err := coord.AddConfig(ctx, c, *r.typ, *r.name, text)
		if err != nil || !bytes.Equal(stored, text) {
			return refusal
		}
	}
	r.log.Info("set config to zookeeper: " + coord.ConfigPath(*r.typ, *r.name))
	return nil
}

func (r *configTool) printConfig(ctx context.Context, c coord.Coordinator) error {
	cluster, err := wanted.Resolve(ctx, c, *r.typ, *r.name)
	if err != nil {
		return err
	}
	text, err := coord.ReadConfig(ctx, c, *r.typ, cluster)
	if err != nil {
		return err
	}
	r.log.Info("get config from zookeeper: " + coord.ConfigPath(*r.typ, cluster))
	return r.print(string(text))
}

func (r *configTool) deleteConfig(ctx context.Context, c coord.Coordinator) error {
	if err := coord.DeleteConfig(ctx, c, *r.typ, *r.name); err != nil {
		return err
	}
	r.log.Info("remove config from zookeeper: " + coord.ConfigPath(*r.typ, *r.name))
	return nil
}

func (r *configTool) listConfigs(ctx context.Context, c coord.Coordinator) error {
	all, err := coord.ListConfigs(ctx, c)
	if err != nil {
		return err
	}
	names, err := wanted.ReadNames(ctx, c)
	if err != nil {
		return err
	}
	for _, stored := range all {
		if err := r.print(fmt.Sprintf("type: %s, name: %s\n", stored.Type, names.Model(stored.Type, stored.Name))); err != nil {
			return err
		}
		r.log.Info("get config from zookeeper: " + coord.ConfigPath(stored.Type, stored.Name))
		if err := r.print(string(stored.Text) + "\n"); err != nil {
			return err
		}
	}
	return nil
}

// print writes text to standard output. The text may come from other hosts, so its control characters are made visible
// on a terminal.
func (r *configTool) print(text string) error {
	if r.Interactive() {
		text = activity.VisibleJSON(text)
	}
	if _, err := fmt.Fprint(r.Stdout, text); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}
