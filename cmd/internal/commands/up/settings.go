package up

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/programs"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

type settings struct {
	agent programs.Settings

	join               string
	address, advertise string
	port, coord        int
	gateway            int
	dir                string
	voters             int
	maxServers         int
	daemon, invite     bool
	cluster            string // the list of machines
	secretFile         string
	log                string
	serverMemory       string

	// These options are only for tests.
	lifetime     time.Duration
	replaceAfter time.Duration

	declared []declaration
}

// scope says how long and to what an option applies. Options with the scope lapsing or a later one must be strings.
type scope int

const (
	once      scope = iota // the option applies once, and the machine's directory records the result
	ofProcess              // the option applies to this process, also when it continues in the background

	lapsing // the option must be given at each start, and a start that lacks it warns

	// The option applies until it is given again, because forgetting it would silently weaken the machine.
	remembered
	ofServers // the option is remembered, and also passed to all servers under the same name
)

// untilReset ends the help of a remembered option whose default is empty.
const untilReset = `; remembered until "" resets it`

// declaration is an option, whose flag has a destination.
type declaration struct {
	scope scope
	flag  cli.Flag
}

// newSettings declares the options, in the order of the help.
func newSettings() *settings {
	s := &settings{agent: programs.AgentSettings()}
	s.declared = []declaration{
		{once, &cli.StringFlag{Name: "join", Usage: "join the cluster of another machine, which has printed `ADDRESS/TOKEN`", Destination: &s.join}},
		{once, &cli.BoolFlag{Name: "invite", Usage: "print an invitation for the next machine even if the output is not a terminal", Destination: &s.invite}},
		{once, &cli.StringFlag{Name: "address", Usage: "`ADDRESS`, host name or network interface at which other machines reach this one", Destination: &s.address}},
		{once, &cli.StringFlag{Name: "advertise", Usage: "like --address, for an `ADDRESS` that this machine does not have, as behind published ports", Destination: &s.advertise}},
		{lapsing, &cli.StringFlag{Name: "http_hosts", Usage: "further `NAME,...` by which clients reach this machine, also for its certificate", Destination: &s.agent.HTTPHosts}},
		{once, &cli.StringFlag{Name: "cluster", Usage: "`HOST,...` of the cluster's machines: to join with a secret, or after all have got new addresses; default: " + coordination.ClusterVariable, Destination: &s.cluster}},
		{ofProcess, &cli.StringFlag{Name: "secret_file", Usage: "`FILE` with a secret that lets any number of machines join; default: the value of " + secretVariable, Destination: &s.secretFile}},
		{once, &cli.IntFlag{Name: "gateway_port", Usage: "`PORT` on which this machine serves all models; 0 for none", DefaultText: strconv.Itoa(coordination.DefaultGatewayPort), Destination: &s.gateway}},
		{once, &cli.IntFlag{Name: "port", Usage: "`PORT` of the agent; servers get the next ones", DefaultText: strconv.Itoa(enroll.DefaultPort), Destination: &s.port}},
		{once, &cli.IntFlag{Name: "max_servers", Usage: "the `NUMBER` of servers that this machine can run; other machines must reach as many ports after --port", DefaultText: strconv.Itoa(wanted.DefaultMaxServers), Destination: &s.maxServers}},
		{once, &cli.IntFlag{Name: "coord_port", Usage: "`PORT` of the coordination service, which also uses the next one", DefaultText: strconv.Itoa(coordPort), Destination: &s.coord}},
		{ofProcess, &cli.StringFlag{Name: "dir", Usage: "`DIR` for certificates and data; default: ~/.local/state/jubatus/up", Destination: &s.dir}},
		{ofProcess, &cli.IntFlag{Name: "voters", Usage: "how many machines coordinate a new cluster: 3, 5 or 7", Value: 3, Destination: &s.voters}},
		{remembered, &cli.StringFlag{Name: "plain", Usage: "`NETWORK=ROLE,...` of clients that may call without TLS, as in 10.0.0.0/8=write" + untilReset, Destination: &s.agent.Plain}},
		{lapsing, &cli.StringFlag{Name: "http_origins", Usage: "web pages that may call the gateway: `https://HOST:PORT,...`", Destination: &s.agent.HTTPOrigins}},
		{remembered, &cli.StringFlag{Name: "audit", Usage: "`FILE` to record administrators' commands and calls, and refusals, in" + untilReset, Destination: &s.agent.Audit}},
		{ofServers, &cli.StringFlag{Name: "sync", Usage: "what answered updates survive on this machine: process (kill -9), second or always (power failures); remembered", DefaultText: "always", Destination: new(string)}},
		{ofServers, &cli.StringFlag{Name: "copies", Usage: "how many machines must have an update before this one answers it: 2, or 1 to keep learning alone; remembered", DefaultText: "2", Destination: new(string)}},
		{lapsing, &cli.StringFlag{Name: "server_memory", Usage: "the `SIZE` of the memory for each server, such as 2GB or 30%; its model may have about a third; default: the machine's", Destination: &s.serverMemory}},
		{ofProcess, &cli.StringFlag{Name: "log_file", Usage: "`FILE` to log to, or - for standard output; default: log in DIR", Destination: &s.log}},
		{ofProcess, &cli.StringFlag{Name: "log_format", Usage: "text or json", Value: "text", Destination: &s.agent.LogFormat}},
		{ofProcess, &cli.BoolFlag{Name: "pprof", Usage: "let administrators take profiles of the gateway and the servers at /debug/pprof/", Destination: &s.agent.Profiles}},
		{once, &cli.BoolFlag{Name: "daemon", Aliases: []string{"d"}, Usage: "continue in the background", Destination: &s.daemon}},
		{ofProcess, &cli.DurationFlag{Name: "certificate_lifetime", Value: cert.Lifetime, Hidden: true, Destination: &s.lifetime}},
		{ofProcess, &cli.DurationFlag{Name: "replace_after", Hidden: true, Destination: &s.replaceAfter}},
	}
	return s
}

func (s *settings) flags() (all []cli.Flag) {
	for _, d := range s.declared {
		all = append(all, d.flag)
	}
	return all
}

// values returns the current values of the options with a scope or a later one, by name.
func (s *settings) values(from scope) map[string]string {
	all := map[string]string{}
	for _, d := range s.declared {
		if d.scope >= from {
			all[d.flag.Names()[0]] = d.value()
		}
	}
	return all
}

func (d declaration) value() string {
	switch f := d.flag.(type) {
	case *cli.BoolFlag:
		return strconv.FormatBool(*f.Destination)
	case *cli.DurationFlag:
		return f.Destination.String()
	case *cli.IntFlag:
		return strconv.Itoa(*f.Destination)
	}
	return *d.flag.(*cli.StringFlag).Destination
}

// isDefault reports whether an option has the value that it has if it is not given.
func (d declaration) isDefault() bool {
	switch f := d.flag.(type) {
	case *cli.BoolFlag:
		return *f.Destination == f.Value
	case *cli.DurationFlag:
		return *f.Destination == f.Value
	case *cli.IntFlag:
		return *f.Destination == f.Value
	}
	f := d.flag.(*cli.StringFlag)
	return *f.Destination == f.Value
}

// recorded returns the options that the machine's directory records: the lapsing and remembered ones, and any
// others that are needed, besides --dir, to start the same way again.
func (s *settings) recorded() map[string]string {
	all := s.values(lapsing)
	for _, d := range s.declared {
		name := d.flag.Names()[0]
		if d.scope == ofProcess && name != "dir" && !d.isDefault() {
			all[name] = d.value()
		}
	}
	return all
}

// again returns the command line for continuing in the background.
func (s *settings) again() []string {
	args := []string{"up"}
	values := s.values(ofProcess)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		args = append(args, "--"+name+"="+values[name])
	}
	if s.invite {
		args = append(args, "--invite")
	}
	return args
}

// recall gives the remembered options that are not set their values of the previous start, and returns a note for each.
func (s *settings) recall(before map[string]string, isSet func(name string) bool) (notes []string) {
	for _, d := range s.declared {
		name := d.flag.Names()[0]
		if d.scope >= remembered && !isSet(name) && before[name] != "" {
			*d.flag.(*cli.StringFlag).Destination = before[name]
			notes = append(notes, fmt.Sprintf(`--%s %s continues from an earlier start; --%[1]s "" resets it`, name, shell.Quote(before[name])))
		}
	}
	return notes
}

// lapsed returns a warning for each option of the previous start that this one lacks.
func (s *settings) lapsed(before map[string]string) (warnings []string) {
	for _, d := range s.declared {
		name := d.flag.Names()[0]
		if d.scope == lapsing && d.value() == "" && before[name] != "" {
			warnings = append(warnings, fmt.Sprintf("the previous start had --%s %s, which applies only if it is given again", name, shell.Quote(before[name])))
		}
	}
	return warnings
}
