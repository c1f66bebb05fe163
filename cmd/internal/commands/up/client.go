package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/client/gateways"
	"github.com/jubatus/jubatus-go/rpc/web/catalog"
)

// ClientCommand returns the command "jubatus client".
func ClientCommand() *cli.Command {
	return command.New(command.Spec{
		Name: "client", Usage: "print what a client on another machine needs: addresses, authority and a new token",
		UsageText:   "jubatus client [OPTION...] [MODEL]",
		Description: "The output is a shell script, with a call by curl and one in Python. The token is valid for all\nmodels, unless --only is given. \"jubatus token remove\" ends it.",
		Flags: flags(append(tokenFlags("write"),
			&cli.BoolFlag{Name: "only", Usage: "limit the token to the methods of MODEL"},
			&cli.StringFlag{Name: "address", Usage: "`HOST:PORT` at which the client reaches a gateway, or several with commas; default: all gateways that run"})...),
		Args: "[MODEL]",
		Run:  action((*tool).client),
	})
}

// client prints the script for the model in the argument, or else for the first one.
func (t *tool) client() (err error) {
	s := script{name: command.Optional(t.args, 0)}
	if t.cli.Bool("only") && s.name == "" {
		return errors.New("--only needs a MODEL")
	}
	if address := t.cli.String("address"); address != "" {
		if s.addrs, err = clientAddresses(address); err != nil {
			return err
		}
	}
	err = t.read(func(ctx context.Context, c coord.Coordinator) (err error) {
		if s.addrs == nil {
			if s.addrs, err = listGateways(ctx, c, coordination.MachineWith(t.cli.String("tls"))); err != nil {
				return err
			}
		}
		return s.choose(ctx, c)
	})
	if err != nil {
		return err
	}
	certs := t.cluster.TLS
	authority, err := os.ReadFile(filepath.Join(certs.Dir(), cert.AuthorityFile))
	if err != nil {
		return err
	}
	if t.cli.Bool("only") {
		s.only = []string{s.name}
	}
	if s.tokenName, s.token, err = t.newToken(s.only...); err != nil {
		return err
	}

	s.authority, s.role = string(authority), t.cli.String("role")
	_, err = fmt.Fprint(t.cli.App.Writer, s)
	return err
}

// listGateways returns the addresses of a cluster's gateways, beginning with m's gateway. m may be nil.
func listGateways(ctx context.Context, c coord.Coordinator, m *coordination.Machine) ([]string, error) {
	ids, err := coord.FetchNodes(ctx, c, coord.ProxiesPath(activity.Gateway))
	if err != nil {
		return nil, fmt.Errorf("list the gateways: %w", err)
	}
	if m != nil && m.Gateway() > 0 {
		ids = slices.Insert(ids, 0, coord.Identity{Host: m.Address, Port: m.Gateway()})
	}
	if len(ids) == 0 {
		return nil, errors.New("this machine has no gateway: name one with --address")
	}

	var addrs []string
	for _, id := range ids {
		if !slices.Contains(addrs, id.Addr()) {
			addrs = append(addrs, id.Addr())
		}
	}
	return addrs, nil
}

// clientAddresses returns the items of --address without a URL's scheme. No default port is added, because a load
// balancer may listen on the port of https.
func clientAddresses(list string) (addrs []string, err error) {
	for _, addr := range gateways.Split(list) {
		if connect.IsAddress(addr) {
			if addr, err = connect.Address(addr); err != nil {
				return nil, err
			}
		}
		addrs = append(addrs, addr)
	}
	return addrs, nil
}

// script is the output of "jubatus client".
type script struct {
	addrs                  []string // the addresses of the gateways; curl uses the first
	authority              string
	token, tokenName, role string
	typ, name              string   // the model that the examples use
	only                   []string // the models of the token; nil for all
}

// choose finds the model that the script's examples use.
func (s *script) choose(ctx context.Context, c coord.Coordinator) error {
	configs, err := coord.ListConfigs(ctx, c)
	if err != nil {
		return err
	}
	if len(configs) == 0 {
		return errors.New("the cluster has no model yet: jubatus model create NAME --type TYPE")
	}
	var all []activity.Cluster
	for _, c := range configs {
		all = append(all, activity.Cluster{Type: c.Type, Name: c.Name})
	}
	var models catalog.Catalog
	models.Set(all)
	if _, err := models.Find([]byte(all[0].Name)); err != nil {
		all[0].Name = all[0].Type + "/" + all[0].Name
	}
	s.name = cmp.Or(s.name, all[0].Name)
	m, err := models.Find([]byte(s.name))
	if err == nil {
		s.typ = m.Service.Type
	}
	return err
}

// String returns the script. Other scripts read it, so it has the same lines and variables for any number of gateways.
func (s script) String() string {
	list := strconv.Quote(strings.Join(s.addrs, ","))
	heading := "Run this on the client. Every machine of the cluster serves all models."
	if len(s.addrs) > 1 {
		heading += " Give clients all gateways: " + list
	}

	curl := `curl --fail --silent --show-error --cacert jubatus-tls/ca.crt --header "Authorization: Bearer $JUBATUS_TOKEN"`
	python := fmt.Sprintf(`import os, jubatus; print(jubatus.connect(%s, %s, tls="jubatus-tls", token=os.environ["JUBATUS_TOKEN"]).%s.get_config())`,
		list, strconv.Quote(s.name), s.typ)
	path := strings.ReplaceAll(url.PathEscape(s.name), "%2F", "/")
	role := s.role
	if s.only != nil {
		role += " for " + strconv.Quote(s.name) + " only"
	}

	// Interactive zsh has no comments, so they are the argument of the command ":", which does nothing.
	comments := fmt.Sprintf("\n# %s\n# The token %q has the role %s, and cannot be shown again.\n", heading, s.tokenName, role)
	return fmt.Sprintf(`: %s
mkdir -p jubatus-tls && cat > jubatus-tls/ca.crt <<'END'
%sEND
export JUBATUS_TOKEN=%s

%s %s

%[4]s --output jubatus.zip %[6]s
PYTHONPATH=jubatus.zip python3 -c %s
`, shell.Quote(comments), s.authority, s.token,
		curl, shell.Quote("https://"+s.addrs[0]+"/v1/"+path+"/get_config"), shell.Quote("https://"+s.addrs[0]+"/client/python"), shell.Quote(python))
}
