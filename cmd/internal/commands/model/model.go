// Package model implements "jubatus model", which says which models a cluster of "jubatus up" is to
// serve, and "jubatus machine". The commands change the record of package wanted, and wait until the agents
// have followed it.
package model

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/commands/starter"
	tools "github.com/jubatus/jubatus-go/cmd/internal/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/cmd/internal/option"
	"github.com/jubatus/jubatus-go/cmd/internal/progress"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/stream"
	"github.com/jubatus/jubatus-go/rpc"
)

// Command returns the command.
func Command() *cli.Command {
	wait := waitFlag()
	yes := &cli.BoolFlag{Name: "yes", Aliases: []string{"y"}, Usage: "do not ask before a model is lost or replaced"}
	from := &cli.GenericFlag{
		Name: "from", Value: new(fileList),
		Usage: "a model `FILE` to begin with, as from jubatus learn, or - for standard input. After a cluster's save, list the files of all its servers",
	}
	token := &cli.StringFlag{Name: "token", Usage: "`TOKEN` for a server at HOST:PORT; default: " + tools.TokenVariable}
	return &cli.Command{
		Name: "model", Usage: "create, change and delete the models of a cluster, roll them back, and try new ones",
		Description: "The machines of \"jubatus up\" start the servers of a model, and keep them running. Each machine\n" +
			"serves all models, at http://localhost:9197/v1/NAME/METHOD.",
		Subcommands: []*cli.Command{
			command("create", "create a model, and wait until it answers", "NAME", (*run).create, append([]cli.Flag{wait,
				&cli.StringFlag{Name: "type", Usage: "one of " + starter.Types()},
				&cli.IntFlag{Name: "servers", Usage: "how many servers it has", DefaultText: "one for each machine, at most 3"},
				&cli.StringFlag{Name: "config", Usage: "`FILE` with its configuration; default: that of jubatus config TYPE"}, from},
				keepFlags()...)...),
			command("list", "list the models with their servers", "", (*run).list, formatFlag()),
			command("scale", "change the number of a model's servers", "NAME N", (*run).scale, wait),
			command("update", "change a model's configuration, which restarts its servers, or which versions it keeps", "NAME", (*run).update,
				append([]cli.Flag{wait, yes,
					&cli.StringFlag{Name: "config", Usage: "`FILE` with the new configuration"},
					&cli.BoolFlag{Name: "dry_run", Usage: "only say whether the model would be kept"}},
					keepFlags()...)...),
			command("history", "list the versions of a model", modelOrServer, (*run).history, formatFlag(), token),
			command("rollback", "go back to a version, while calls continue", modelOrServer, (*run).rollback, wait, yes, token,
				&cli.StringFlag{Name: "to", Usage: "the `VERSION`, last, or a time such as 14:00 or 2h (ago) for the last version until then"}),
			command("export", "write a model to a file, a pipe or -; by default to NAME.jubatus", modelOrServer+" [FILE]", (*run).export, token,
				&cli.StringFlag{Name: "at", Usage: "a `VERSION` or a time as for rollback, instead of the present model"}),
			command("try", "start a challenger, which learns from copies of a model's updates", "NAME", (*run).try, wait, yes, from,
				&cli.StringFlag{Name: "config", Usage: "`FILE` with the challenger's configuration"},
				&cli.BoolFlag{Name: "stop", Usage: "delete the challenger"}),
			command("compare", "say whether a model or its challenger is better on the latest examples", "NAME", (*run).compare, formatFlag()),
			command("promote", "let the challenger answer; the earlier model becomes the challenger", "NAME", (*run).promote, wait, yes),
			command("delete", "delete a model with its data, versions and challenger", "NAME", (*run).delete, wait, yes),
		},
	}
}

// modelOrServer is the first argument of the commands that also work for a server of "jubatus serve".
const modelOrServer = "NAME|HOST:PORT"

func waitFlag() cli.Flag {
	return &cli.DurationFlag{Name: "wait", Value: 5 * time.Minute, Usage: "how long to wait for the change. It continues after that"}
}

// run is one execution of a command.
type run struct {
	ctx     context.Context
	cli     *cli.Context
	args    []string
	network fleet.Network
	c       coord.Coordinator
	survey  func(context.Context) *member.Survey
	cluster string             // of the model that find has returned; see wanted.Record.Name
	server  func() *rpc.Client // replaces the cluster if the first argument is an address
}

// connect connects a run to its cluster while it calls do. Simulations replace it.
var connect = func(r *run, do func() error) error {
	c, tool := r.cli, coordination.Tool{Stderr: r.cli.App.ErrWriter}
	if c.String("cluster") == "" && os.Getenv(coordination.ClusterVariable) == "" && coordination.ThisMachine() == nil {
		return errors.New("this machine is in no cluster: start \"jubatus up\", or use --cluster and --tls. Run it as the same user")
	}
	location, err := tool.Locate("", c.String("cluster"), c.String("tls"))
	if err != nil {
		return err
	}
	slots, err := member.ParseSlots(location.Cluster)
	if err != nil {
		return err
	}
	var stop func()
	r.ctx, stop = stream.Interruptible(r.ctx)
	defer stop()
	r.network.Certs = location.TLS
	r.survey = func(ctx context.Context) *member.Survey { return member.Look(ctx, location.TLS, slots) }
	var result error
	err = tool.With(r.ctx, location, func(c coord.Coordinator) error {
		r.c = fleet.Bounded{Coordinator: c}
		result = do()
		return nil
	})
	if r.c == nil && err != nil && r.ctx.Err() == nil {
		return fmt.Errorf("the coordination service does not answer, or this machine was removed; see jubatus cluster check: %w", err)
	}
	if r.c == nil {
		return err
	}
	return result // a session that was not closed expires
}

// command returns a command with arguments of these names, of which those in brackets are optional.
func command(name, usage, arguments string, do func(*run) error, flags ...cli.Flag) *cli.Command {
	return &cli.Command{
		Name: name, Usage: usage, ArgsUsage: arguments, HideHelpCommand: true,
		Flags: append(slices.Clone(flags),
			&cli.StringFlag{Name: "cluster", Usage: "`HOST:PORT,...` of the members; default: " + coordination.ClusterVariable + ", or the cluster of this machine"},
			&cli.StringFlag{Name: "tls", Usage: "`DIR` with certificates; default: " + coordination.TLSVariable + ", or those of \"jubatus up\""}),
		Action: option.Action(func(c *cli.Context, args []string) (err error) {
			most := len(strings.Fields(arguments))
			surplus := len(args) > most && c.String("from") == "" // which can have several files
			if surplus || len(args) < most-strings.Count(arguments, "[") {
				return errors.New(strings.TrimSpace("usage: jubatus " + c.Lineage()[1].Command.Name + " " + name + " [OPTION...] " + arguments))
			}
			r := &run{ctx: c.Context, cli: c, args: args}
			switch addr, ok := address(append(args, "")[0]); {
			case ok && strings.HasPrefix(arguments, modelOrServer):
				return connectServer(r, addr, func() error { return do(r) })
			case ok && (name == "try" || name == "compare" || name == "promote"):
				return errors.New("a challenger needs the gateway of \"jubatus up\", which also runs on one machine. " +
					"To move a server's model there: jubatus model export " + addr + " FILE, and jubatus model create NAME --from FILE")
			}
			return connect(r, func() error { return do(r) })
		}),
	}
}

func (r *run) printf(format string, args ...any) { fmt.Fprintf(r.cli.App.Writer, format, args...) }

// find returns the wanted model with the name in the first argument.
func (r *run) find() (wanted.Model, error) {
	name := r.args[0]
	record, err := wanted.Read(r.ctx, r.c)
	r.cluster, _ = record.Find(name)
	if m, ok := record.Models[r.cluster]; err != nil || ok && !m.Deleted {
		return m, err
	}
	if base, is := strings.CutSuffix(name, wanted.ChallengerSuffix); is {
		return wanted.Model{}, noChallenger(base)
	}
	if typ, err := r.configuredAs(name); err != nil || typ == "" || record.Has(typ, name) {
		return wanted.Model{}, errors.Join(err, fmt.Errorf("there is no model %q; jubatus model list shows their names", name))
	}
	return wanted.Model{}, fmt.Errorf("%s was not created with jubatus model: use jubaconfig and jubactl, or export it and create another one --from the file", name)
}

// findCurrent is like find, but refuses a challenger.
func (r *run) findCurrent() (wanted.Model, error) {
	m, err := r.find()
	if err == nil && m.Challenger {
		err = fmt.Errorf("this does not apply to a challenger: name the model, %s", wanted.Base(r.cluster))
	}
	return m, err
}

var errOvertaken = errors.New("nothing was changed, because another command has changed the model meanwhile")

// configuredAs returns a type that has a configuration with a name, or "".
func (r *run) configuredAs(name string) (string, error) {
	all, err := coord.ListConfigs(r.ctx, r.c)
	if i := slices.IndexFunc(all, func(c coord.StoredConfig) bool { return c.Name == name }); i >= 0 {
		return all[i].Type, nil
	}
	return "", err
}

// change changes a model that find has returned, unless a promotion has changed its role.
func (r *run) change(m wanted.Model, change func(wanted.Record, *wanted.Model) error) error {
	return wanted.Change(r.ctx, r.c, func(record *wanted.Record) error {
		now := record.Models[r.cluster]
		if now.ID != m.ID || now.Deleted {
			return diagnosis.ErrDeleted
		}
		if now.Challenger != m.Challenger {
			return errOvertaken
		}
		err := change(*record, &now)
		record.Models[r.cluster] = now
		return err
	})
}

// waiting returns a context that ends after the time of --wait, but leaves enough for one look.
func (r *run) waiting() (context.Context, context.CancelFunc) {
	return context.WithTimeout(r.ctx, max(r.cli.Duration("wait"), time.Second))
}

func (r *run) waiter() diagnosis.Waiter {
	return diagnosis.Waiter{Coordinator: r.c, Network: r.network, Progress: r.cli.App.ErrWriter}
}

// await waits until the model in the first argument is ready. overtaken returns an error if another command
// has replaced this one's change.
func (r *run) await(m wanted.Model, overtaken func(diagnosis.Observation) error) error {
	ctx, cancel := r.waiting()
	defer cancel()
	return r.waiter().Model(ctx, r.args[0], m.ID, func(o diagnosis.Observation) error {
		if o.Model.Deleted {
			return diagnosis.ErrDeleted
		}
		return overtaken(o)
	})
}

// confirm returns an error unless the user agrees to a loss.
func (r *run) confirm(question string) error {
	if r.cli.Bool("yes") {
		return nil
	}
	fmt.Fprintf(r.cli.App.ErrWriter, "%s [y/N] ", question)
	answers := make(chan string, 1)
	go func() { // which ends with the process if a signal comes first
		line, _ := bufio.NewReader(r.cli.App.Reader).ReadString('\n') // no answer means no
		answers <- strings.ToLower(strings.TrimSpace(line))
	}()
	answer := ""
	select {
	case answer = <-answers:
	case <-r.ctx.Done():
	}
	if !progress.IsTerminal(r.cli.App.Reader) {
		fmt.Fprintln(r.cli.App.ErrWriter)
	}
	if answer != "y" && answer != "yes" {
		return errors.New("nothing was changed; --yes answers the question")
	}
	return nil
}
