// Package cluster implements "jubatus cluster", which shows, changes and repairs
// the coordination service that a cluster's processes host themselves, checks the
// clusters' servers, and makes backups of clusters.
package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// pollPeriod is the interval for checking whether a change is complete.
const pollPeriod = 300 * time.Millisecond

// recordLimit is the timeout for reading or changing what is recorded about one cluster.
const recordLimit = 10 * time.Second

// electionLimit is how long a command waits for a majority. After losing the
// leader, the other members elect a new one within a second or two.
const electionLimit = 5 * time.Second

// Command returns the command. members prints the members, like jubactl.
func Command(members func(args []string) int) *cli.Command {
	wait := &cli.IntFlag{Name: "wait", Value: 30, Usage: "`SECONDS` to wait for the change. It continues after that"}
	awaitModels := &cli.IntFlag{Name: "wait", Value: 300, Usage: "`SECONDS` to wait for models of jubatus model. Their load continues after that"}
	return &cli.Command{
		Name:  "cluster",
		Usage: "show, change and repair a cluster's coordination service, and back up clusters",
		Description: "For clusters that use --cluster; only backup takes ZooKeeper. An ADDRESS has the format\n" +
			"HOST[:PORT], as in the list given with --cluster or JUBATUS_CLUSTER. Without certificates, members\n" +
			"can only be changed from a machine that has one.",
		Flags: location(),
		Subcommands: []*cli.Command{
			{
				Name: "members", Usage: "list the members and the processes that host them",
				Flags: append(location(), &cli.StringFlag{Name: "format", Value: "text", Usage: "text or json"}),
				Action: func(c *cli.Context) error {
					args := []string{"--cmd", "members", "--cluster", given(c, "cluster"), "--tls", given(c, "tls"), "--format", c.String("format")}
					if code := members(args); code != 0 {
						return cli.Exit("", code)
					}
					return nil
				},
			},
			{
				Name: "add", Usage: "add members", ArgsUsage: "ADDRESS...", Flags: append(location(), wait),
				Description: "Each member starts when a process runs on that machine with the new address in its list.",
				Action:      action(1, -1, func(r *run, slots []member.Slot) error { return r.change(slots, nil) }),
			},
			{
				Name: "remove", Usage: "remove members", ArgsUsage: "ADDRESS...", Flags: append(location(), wait),
				Description: "The processes on these machines continue as clients.",
				Action: action(1, -1, func(r *run, slots []member.Slot) error {
					for _, s := range slots { // one after the other, so that a majority remains
						if err := r.change(nil, []member.Slot{s}); err != nil {
							return err
						}
					}
					return nil
				}),
			},
			{
				Name: "replace", Usage: "replace one member with another", ArgsUsage: "OLD NEW", Flags: append(location(), wait),
				Action: action(2, 2, func(r *run, slots []member.Slot) error { return r.change(slots[1:], slots[:1]) }),
			},
			{
				Name: "voters", Usage: "change the number of members that vote: 3, 5 or 7", ArgsUsage: "NUMBER", Flags: location(),
				Description: "This is for clusters of jubatus up, which choose their members themselves.",
				Action:      withArgument((*run).voters),
			},
			{
				Name: "backup", Usage: "save configurations, ids and models to a file", ArgsUsage: "FILE [TYPE/NAME...]",
				Flags: append(location(), &cli.BoolFlag{Name: "no_models", Usage: "save only configurations and ids"},
					&cli.StringFlag{Name: "zookeeper", Aliases: []string{"z"}, Usage: "back up the clusters on the ZooKeeper at `HOST:PORT,...`, to leave it"},
					&cli.BoolFlag{Name: "accept_loss", Usage: "with --zookeeper: leave out the data of servers that are not running"}),
				Description: "The file is a tar archive, in which each model is a file that servers can load. Without a\n" +
					"TYPE/NAME, it has the models of all clusters. If one cannot be saved completely, the command fails,\n" +
					"and an existing FILE stays as it is. FILE can be a pipe or -, also for restore, load and extract.",
				Action: execute(interruptible((*run).backup), configureBackup),
			},
			{
				Name: "restore", Usage: "continue from a backup", ArgsUsage: "FILE",
				Flags: append(location(), &cli.BoolFlag{Name: "force", Usage: "replace a cluster that has configurations"},
					&cli.BoolFlag{Name: "no_models", Usage: "let servers keep the models on their disks"},
					awaitModels),
				Description: "Run this on a machine whose address is in the list. The other machines follow, and load the\n" +
					"models of jubatus model. For other clusters, then start servers, and use jubatus cluster load.\n" +
					"A backup of ZooKeeper adds its models to a running cluster of jubatus up.",
				Action: prepared(interruptible((*run).restore)),
			},
			{
				Name: "load", Usage: "load the models of a backup into the running servers", ArgsUsage: "FILE [TYPE/NAME...]",
				Flags: append(location(), awaitModels),
				Description: "The clusters can have any number of servers, with any addresses. Without a TYPE/NAME, this loads\n" +
					"all models in the backup. They replace what the servers have learned. FILE can also be the model\n" +
					"of a standalone server, or the model files of all servers of a cluster, one after the other.",
				Action: prepared(interruptible((*run).load)),
			},
			{
				Name: "extract", Usage: "write a cluster's model in a backup to a file, for a standalone server",
				ArgsUsage: "FILE TYPE/NAME MODEL",
				Action:    execute(interruptible((*run).extract), func(*cli.Context) (member.Config, error) { return member.Config{}, nil }),
			},
			{
				Name: "recover", Usage: "continue after most members were lost permanently", Flags: append(location(),
					&cli.StringFlag{Name: "destroyed", Usage: "`ADDRESS,...` of members whose disks are lost"}),
				Description: "Run this on a machine whose member still has its data. The other machines follow.",
				Action:      action(0, 0, func(r *run, _ []member.Slot) error { return interruptible((*run).recover)(r) }),
			},
			{
				Name: "forget", Usage: "stop waiting for servers whose disks are lost", ArgsUsage: "TYPE/NAME [SERVER...]",
				Flags: append(location(), &cli.BoolFlag{
					Name: "accept_loss", Usage: "forget all servers that are away, and continue with the newest model that is left",
				}),
				Description: "A SERVER is the id or the last address of a server that is away, as jubatus cluster check shows them.\n" +
					"Updates that only this server has are lost. If no server is active because the remaining ones lack\n" +
					"updates, use --accept_loss instead of naming servers.",
				Action: prepared((*run).forget),
			},
			{
				Name: "close", Usage: "accept only processes with certificates from now on", Flags: location(),
				Description: "Before that, restart every process of the cluster with --tls and --insecure.",
				Action:      action(0, 0, func(r *run, _ []member.Slot) error { return r.close() }),
			},
			{
				Name: "check", Usage: "find problems and show how to solve them", Flags: location(),
				Description: "It checks the members, the certificates, and the servers of all clusters. The exit code is 0 if\nthere are no problems.",
				Action:      action(0, 0, func(r *run, _ []member.Slot) error { return r.check() }),
			},
		},
	}
}

// location returns the options for the location of the cluster. All commands
// have them, so they can be anywhere on the command line.
func location() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "cluster", Usage: "`HOST:PORT,...` of all members; default: JUBATUS_CLUSTER"},
		&cli.StringFlag{Name: "tls", Usage: "`DIR` with certificates; default: " + coordination.TLSVariable},
		&cli.StringFlag{Name: "coord_dir", Usage: "`DIR` with this machine's coordination data, as given to its processes"},
		&cli.StringFlag{Name: "coord_slot", Usage: "`ADDRESS` of this machine in the list, if its network interfaces do not show it"},
	}
}

// arguments returns the arguments that are not options. It also parses options
// after them, which the cli package does not.
func arguments(c *cli.Context) (args []string, err error) {
	rest := c.Args().Slice()
	for len(rest) > 0 {
		arg := rest[0]
		rest = rest[1:]
		if arg == "-z" {
			arg = "--zookeeper"
		}
		name, value, complete := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		switch {
		case !strings.HasPrefix(arg, "--"):
			args = append(args, arg)
			continue
		case complete:
		case name == "force", name == "no_models", name == "accept_loss":
			value = "true"
		case len(rest) == 0:
			return nil, errors.New("no value for " + arg)
		default:
			value, rest = rest[0], rest[1:]
		}
		if err := c.Set(name, value); err != nil {
			return nil, err
		}
	}
	return args, nil
}

// given returns an option of a command or its parents.
func given(c *cli.Context, name string) string {
	for _, c := range c.Lineage() {
		if text := c.String(name); text != "" {
			return text
		}
	}
	return ""
}

// run is one execution of a command.
type run struct {
	ctx    context.Context
	cli    *cli.Context
	args   []string
	out    io.Writer
	config member.Config
}

// action returns the action of a command with least to most addresses as
// arguments. If most is -1, there is no limit.
func action(least, most int, do func(*run, []member.Slot) error) cli.ActionFunc {
	return prepared(func(r *run) error {
		args := r.args
		if len(args) < least || most >= 0 && len(args) > most {
			return errors.New("usage: jubatus cluster " + strings.TrimSpace(r.cli.Command.Name+" "+r.cli.Command.ArgsUsage))
		}
		if len(args) == 0 {
			return do(r, nil)
		}
		slots, err := member.ParseSlots(strings.Join(args, ","))
		if err != nil {
			return err
		}
		return do(r, slots)
	})
}

func withArgument(do func(*run, string) error) cli.ActionFunc {
	return prepared(func(r *run) error {
		if len(r.args) != 1 {
			return errors.New("usage: jubatus cluster " + r.cli.Command.Name + " " + r.cli.Command.ArgsUsage)
		}
		return do(r, r.args[0])
	})
}

func prepared(do func(*run) error) cli.ActionFunc { return execute(do, configure) }

func execute(do func(*run) error, configure func(*cli.Context) (member.Config, error)) cli.ActionFunc {
	return func(c *cli.Context) error {
		args, err := arguments(c)
		if err != nil {
			return cli.Exit("jubatus cluster: "+err.Error(), 1)
		}
		config, err := configure(c)
		if err != nil {
			return cli.Exit("jubatus cluster: "+err.Error(), 1)
		}
		r := &run{ctx: c.Context, cli: c, args: args, out: c.App.Writer, config: config}
		err = do(r)
		if exit := cli.ExitCoder(nil); err != nil && !errors.As(err, &exit) {
			return cli.Exit("jubatus cluster "+c.Command.Name+": "+err.Error(), 1)
		}
		return err
	}
}

// configure returns the cluster that a command is for: the one in the options or the
// environment, or else that of this machine.
func configure(c *cli.Context) (member.Config, error) {
	config := member.Config{Dir: given(c, "coord_dir"), SlotFlag: given(c, "coord_slot")}
	list := cmp.Or(given(c, "cluster"), os.Getenv(coordination.ClusterVariable))
	if m := coordination.ThisMachine(); list == "" && m != nil {
		list = m.Cluster()
		config.Dir, config.SlotFlag = cmp.Or(config.Dir, m.Data()), cmp.Or(config.SlotFlag, m.Slot())
	}
	if list == "" {
		return config, errors.New("say where the cluster is, with --cluster HOST:PORT,... or " + coordination.ClusterVariable)
	}
	var err error
	if _, err = member.ParseSlots(list); err != nil {
		return config, err
	}
	location, err := coordination.Location{Cluster: list}.WithTLS(given(c, "tls"))
	if err != nil {
		return config, err
	}
	config.TLS = location.TLS
	config.Slots, err = member.ParseSlots(location.Cluster)
	return config, err
}

// withCoordinator connects to the coordination service, calls f and disconnects.
func (r *run) withCoordinator(f func(c coord.Coordinator) error) error {
	tool := coordination.Tool{Stderr: r.cli.App.ErrWriter}
	return tool.With(r.ctx, coordination.Location{Cluster: member.String(r.config.Slots), TLS: r.config.TLS},
		func(c coord.Coordinator) error { return f(fleet.Bounded{Coordinator: c}) })
}

func (r *run) look() *member.Survey { return member.Look(r.ctx, r.config.TLS, r.config.Slots) }

// serving is like look, but waits while the members elect a leader.
func (r *run) serving() *member.Survey {
	deadline := time.Now().Add(electionLimit)
	for {
		s := r.look()
		if s.Ensemble != nil || time.Now().After(deadline) || r.ctx.Err() != nil {
			return s
		}
		wait.Sleep(r.ctx, pollPeriod)
	}
}

// change adds and removes members and waits until the ensemble has followed.
func (r *run) change(add, remove []member.Slot) error {
	if err := r.serving().Change(r.ctx, add, remove); err != nil {
		return err
	}
	r.config.Slots = without(slices.Concat(r.config.Slots, add), remove)
	deadline := time.Now().Add(time.Duration(r.cli.Int("wait")) * time.Second)
	for {
		s := r.look()
		settled, missing := s.Settled()
		switch {
		case settled:
			_, err := fmt.Fprintln(r.out, "the members are "+strings.Join(s.Ensemble.Wanted, ","))
			return err
		case time.Now().After(deadline):
			return errors.New("not complete yet, but it continues by itself: " + missing)
		}
		if !wait.Sleep(r.ctx, pollPeriod) {
			return r.ctx.Err()
		}
	}
}

// without returns the remaining slots, at least one.
func without(slots, remove []member.Slot) []member.Slot {
	left := slices.DeleteFunc(slices.Clone(slots), func(s member.Slot) bool { return slices.Contains(remove, s) })
	if len(left) == 0 {
		return slots
	}
	return left
}

func (r *run) voters(number string) error {
	n, err := strconv.Atoi(number)
	if err != nil {
		return fmt.Errorf("%q is not a number", number)
	}
	if err := r.serving().SetVoters(r.ctx, n); err != nil {
		return err
	}
	_, err = fmt.Fprintf(r.out, "%d members vote as soon as %d machines are available\n", n, n)
	return err
}

func (r *run) recover() error {
	var destroyed []member.Slot
	if text := r.cli.String("destroyed"); text != "" {
		var err error
		if destroyed, err = member.ParseSlots(text); err != nil {
			return err
		}
	}
	return r.rebuild(func() (string, error) { return member.Recover(r.ctx, r.config, destroyed) })
}

func (r *run) close() error {
	if err := r.serving().Encrypt(r.ctx); err != nil {
		return err
	}
	_, err := fmt.Fprintln(r.out, "only processes with certificates can connect from now on")
	return err
}

// waiting returns a context that ends after the time of --wait, but leaves enough for one look.
func (r *run) waiting() (context.Context, context.CancelFunc) {
	return context.WithTimeout(r.ctx, time.Duration(max(r.cli.Int("wait"), 1))*time.Second)
}

func (r *run) network() fleet.Network { return fleet.Network{Certs: r.config.TLS} }

func (r *run) waiter(c coord.Coordinator) diagnosis.Waiter {
	return diagnosis.Waiter{Coordinator: c, Network: r.network(), Progress: r.cli.App.ErrWriter}
}
