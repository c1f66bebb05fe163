// Package up implements "jubatus up", which runs a machine's part of a closed cluster,
// and the commands for the certificates and tokens of such a cluster.
//
// The machine's directory has a description of it (coordination.Machine), its
// certificates, the data of its member of the ensemble, and the state of its agent.
package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/commands/serve"
	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// settings are the options of "jubatus up".
type settings struct {
	join    string
	address string
	port    int
	coord   int
	dir     string
	voters  int
	plain   string
	daemon  bool

	advertise, hosts string
	gateway          int
	cluster          string // the list of machines
	secretFile       string
	log, logFormat   string

	audit, origins     string
	sync, serverMemory string // of all servers

	// For tests.
	lifetime     time.Duration
	replaceAfter time.Duration
}

// Command returns the command "jubatus up".
func Command() *cli.Command {
	s := settings{}
	return &cli.Command{
		Name:  "up",
		Usage: "run this machine's part of a cluster: create one, join one, or continue",
		Description: `Creates a cluster, and prints the command with which the next machine joins it. All
connections between its machines are encrypted, and no others can use it. Run the
same command again after a reboot. It stops, with all servers that it has started,
on SIGTERM or Ctrl-C.

The first three machines coordinate the cluster. If one of them is away for ten
minutes, another machine replaces it.`,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "join", Usage: "join the cluster of another machine, which has printed `ADDRESS/TOKEN`", Destination: &s.join},
			&cli.StringFlag{Name: "address", Usage: "`ADDRESS`, host name or network interface at which other machines reach this one", Destination: &s.address},
			&cli.StringFlag{Name: "advertise", Usage: "like --address, for an `ADDRESS` that this machine does not have, as behind published ports", Destination: &s.advertise},
			&cli.StringFlag{Name: "http_hosts", Usage: "further `NAME,...` by which clients reach this machine, also for its certificate", Destination: &s.hosts},
			&cli.StringFlag{Name: "cluster", Usage: "`HOST,...` of the cluster's machines: to join with a secret, or after all have got new addresses; default: " + coordination.ClusterVariable, Destination: &s.cluster},
			&cli.StringFlag{Name: "secret_file", Usage: "`FILE` with a secret that lets any number of machines join; default: the value of " + secretVariable, Destination: &s.secretFile},
			&cli.IntFlag{Name: "gateway_port", Usage: "`PORT` on which this machine serves all models; 0 for none", DefaultText: strconv.Itoa(coordination.DefaultGatewayPort), Destination: &s.gateway},
			&cli.IntFlag{Name: "port", Usage: "`PORT` of the agent; servers get the next ones", DefaultText: strconv.Itoa(enroll.DefaultPort), Destination: &s.port},
			&cli.IntFlag{Name: "coord_port", Usage: "`PORT` of the coordination service, which also uses the next one", DefaultText: strconv.Itoa(coordPort), Destination: &s.coord},
			&cli.StringFlag{Name: "dir", Usage: "`DIR` for certificates and data; default: ~/.local/state/jubatus/up", Destination: &s.dir},
			&cli.IntFlag{Name: "voters", Usage: "how many machines coordinate a new cluster: 3, 5 or 7", Value: 3, Destination: &s.voters},
			&cli.StringFlag{Name: "plain", Usage: "`NETWORK=ROLE,...` of clients that may call without TLS, as in 10.0.0.0/8=write", Destination: &s.plain},
			&cli.StringFlag{Name: "http_origins", Usage: "web pages that may call the gateway: `https://HOST:PORT,...`", Destination: &s.origins},
			&cli.StringFlag{Name: "audit", Usage: "`FILE` to record calls of administrators and refused ones in", Destination: &s.audit},
			&cli.StringFlag{Name: "sync", Usage: "what answered updates survive on this machine: process (kill -9), second or always (power failures)", DefaultText: "process", Destination: &s.sync},
			&cli.StringFlag{Name: "server_memory", Usage: "the `SIZE` of the memory for each server, such as 2GB or 30%; its model may have about a third; default: the machine's", Destination: &s.serverMemory},
			&cli.StringFlag{Name: "log_file", Usage: "`FILE` to log to, or - for standard output; default: log in DIR", Destination: &s.log},
			&cli.StringFlag{Name: "log_format", Usage: "text or json", Value: "text", Destination: &s.logFormat},
			&cli.BoolFlag{Name: "daemon", Aliases: []string{"d"}, Usage: "continue in the background", Destination: &s.daemon},
			&cli.DurationFlag{Name: "certificate_lifetime", Value: cert.Lifetime, Hidden: true, Destination: &s.lifetime},
			&cli.DurationFlag{Name: "replace_after", Hidden: true, Destination: &s.replaceAfter},
		},
		Action: func(c *cli.Context) error {
			if c.NArg() > 0 {
				return cli.Exit("jubatus up: unexpected argument "+strconv.Quote(c.Args().First())+"; see jubatus up --help", 1)
			}
			if c.IsSet("gateway_port") && s.gateway == 0 {
				s.gateway = -1
			}
			r := &run{settings: s, stdout: c.App.Writer, stderr: c.App.ErrWriter}
			code, err := r.main(c.Context)
			if err != nil {
				return cli.Exit("jubatus up: "+err.Error(), 1)
			}
			return exit(code)
		},
	}
}

func exit(code int) error {
	if code == 0 {
		return nil
	}
	return cli.Exit("", code)
}

// run is one execution of "jubatus up".
type run struct {
	settings
	stdout, stderr io.Writer

	machine *coordination.Machine
	secret  string        // may be empty
	list    []member.Slot // of --cluster
	removed bool          // whether the machine was removed from its cluster

	serverOptions []string
}

// main returns the exit code of the agent, or why it was not started.
func (r *run) main(ctx context.Context) (int, error) {
	if err := r.check(); err != nil {
		return 0, err
	}
	if err := r.prepare(ctx); err != nil {
		return 0, err
	}
	for _, warning := range r.lapsed() {
		fmt.Fprintln(r.stderr, "warning: "+warning)
	}
	if r.daemon {
		return 0, serve.Background(ctx, r.again(), listedPort(r.machine), r.stdout, r.stderr)
	}
	up := &serve.Up{
		Voters: r.voters, ReplaceAfter: r.replaceAfter, Lifetime: r.lifetime, Members: r.machine.SetMembers, Guide: r.started,
		Secret: r.secret, Gateway: r.machine.Gateway(), Models: filepath.Join(r.machine.Dir, "models"), ServerOptions: r.serverOptions,
		Sources: r.machine.Sources(), ListedPort: listedPort(r.machine),
	}
	if key, err := os.Stat(filepath.Join(r.machine.TLS(), cert.KeyFile)); err == nil { // renewals keep the key
		up.Joined = key.ModTime()
	}
	if err := os.MkdirAll(up.Models, 0o700); err != nil {
		return 0, err
	}
	return serve.Visor{Called: "jubatus up", Stdout: r.stdout, Stderr: r.stderr, Up: up}.Run(r.arguments()), nil
}

// check returns an error for invalid options. It reads the secret and the list, and makes paths absolute.
func (r *run) check() (err error) {
	switch {
	case r.voters%2 == 0 || r.voters < 3 || r.voters > 7:
		return errors.New("--voters must be 3, 5 or 7")
	case r.gateway < -1 || r.gateway > 65535:
		return errors.New("--gateway_port must be from 0 to 65535")
	case r.port < 0 || r.port > 65534 || r.coord < 0 || r.coord > 65534:
		return errors.New("--port and --coord_port must be from 1 to 65534")
	case r.address != "" && r.advertise != "":
		return errors.New("--advertise replaces --address: use one of them")
	case r.logFormat != "text" && r.logFormat != "json":
		return errors.New("--log_format is text or json")
	case r.log == "-" && r.daemon:
		return errors.New("--daemon has no standard output to log to")
	}
	memory, err := share(r.serverMemory, procinfo.MemoryLimit())
	if err != nil {
		return err
	}
	if r.serverOptions, err = serve.ServerOptions(r.sync, memory); err != nil {
		return err
	}
	for _, path := range []*string{&r.secretFile, &r.log, &r.audit} {
		if *path != "" && *path != "-" {
			if *path, err = filepath.Abs(*path); err != nil {
				return err
			}
		}
	}
	if r.secret, err = readSecret(r.secretFile); err != nil {
		return err
	}
	if list := r.listText(); list != "" {
		r.list, err = member.ParseSlots(list)
	}
	return err
}

// listText returns the list of machines as the user has written it.
func (r *run) listText() string { return cmp.Or(r.cluster, os.Getenv(coordination.ClusterVariable)) }

// share converts a percentage of the available memory to a size. It returns other texts as they are.
func share(text string, available uint64) (string, error) {
	number, ok := strings.CutSuffix(text, "%")
	if !ok {
		return text, nil
	}
	percent, err := strconv.ParseUint(number, 10, 64)
	switch {
	case err != nil || percent < 1 || percent > 100:
		return "", fmt.Errorf("--server_memory must be from 1%% to 100%%, or a size: %s", text)
	case available == 0:
		return "", errors.New("--server_memory must be a size, because this machine's memory is unknown")
	}
	return fmt.Sprint(available*percent/100>>20, "MB"), nil
}

// again returns the command line for continuing in the background.
func (r *run) again() []string {
	return []string{
		"up", "--dir", r.machine.Dir, "--voters", strconv.Itoa(r.voters), "--plain", r.plain,
		"--http_hosts", r.hosts, "--secret_file", r.secretFile, "--log_file", r.log, "--log_format", r.logFormat,
		"--http_origins", r.origins, "--audit", r.audit, "--sync", r.sync, "--server_memory", r.serverMemory,
		"--certificate_lifetime", r.lifetime.String(), "--replace_after", r.replaceAfter.String(),
	}
}

// arguments returns the command line of the agent.
func (r *run) arguments() []string {
	m := r.machine
	args := []string{
		"--rpc-port", strconv.Itoa(m.Port),
		"--cluster", m.Cluster(),
		"--coord_slot", m.Slot(),
		"--coord_dir", m.Data(),
		"--state_dir", filepath.Join(m.Dir, "agent"),
		"--log_file", r.logFile(),
		"--log_format", r.logFormat,
		"--http_hosts", r.hosts,
		"--tls", m.TLS(),
		"--plain", r.plain,
		"--http_origins", r.origins,
		"--audit", r.audit,
	}
	if m.Advertised {
		return append(args, "--advertise", m.Address)
	}
	if agentBind(m) == m.Address {
		args = append(args, "--listen_addr", m.Address)
	}
	return args
}

// logFile returns the path of the log, or "" for standard output.
func (r *run) logFile() string {
	if r.log == "-" {
		return ""
	}
	return cmp.Or(r.log, filepath.Join(r.machine.Dir, "log"))
}
