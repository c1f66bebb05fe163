package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/command"
	"github.com/jubatus/jubatus-go/cmd/internal/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/cluster/catalog"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// ClientCommand returns the command "jubatus client".
func ClientCommand() *cli.Command {
	return command.New(command.Spec{
		Name: "client", Usage: "print what a client on another machine needs: address, authority and a new token",
		UsageText:   "jubatus client [OPTION...] [MODEL]",
		Description: "The output is a shell script, with a call by curl and one in Python. The token is valid for all\nmodels, unless --only is given. \"jubatus token remove\" ends it.",
		Flags: flags(append(tokenFlags("write"),
			&cli.BoolFlag{Name: "only", Usage: "limit the token to the methods of MODEL"},
			&cli.StringFlag{Name: "address", Usage: "`HOST:PORT` at which the client reaches a gateway; default: that of this machine"})...),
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
		if s.addr, err = clientAddress(address); err != nil {
			return err
		}
	}
	if m := coordination.MachineWith(t.cli.String("tls")); s.addr == "" && m != nil && m.Gateway() > 0 {
		s.addr = coord.Identity{Host: m.Address, Port: m.Gateway()}.Addr()
	}
	err = t.with(func(ctx context.Context, c coord.Coordinator) error {
		if s.addr == "" {
			return errors.New("this machine has no gateway: name one with --address")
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
	// Processes read their tokens once a second, after the agent has written them.
	for end := time.Now().Add(5 * time.Second); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		if _, ok := certs.Token(s.token); ok {
			time.Sleep(time.Second)
			break
		}
	}
	s.authority, s.role = string(authority), t.cli.String("role")
	_, err = fmt.Fprint(t.cli.App.Writer, s)
	return err
}

// clientAddress returns the value of --address without a URL's scheme. One without a port gets none,
// because a load balancer may have that of https.
func clientAddress(text string) (string, error) {
	if !connect.IsAddress(text) {
		return text, nil
	}
	return connect.Address(text)
}

// script is the output of "jubatus client".
type script struct {
	addr, authority        string
	token, tokenName, role string
	typ, name              string   // of the model in the examples
	only                   []string // the models of the token; nil for all
}

// choose finds the model.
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

func (s script) String() string {
	curl := `curl --fail --silent --show-error --cacert jubatus-tls/ca.crt --header "Authorization: Bearer $JUBATUS_TOKEN"`
	python := fmt.Sprintf(`import os, jubatus; print(jubatus.connect(%s, %s, tls="jubatus-tls", token=os.environ["JUBATUS_TOKEN"]).%s.get_config())`,
		strconv.Quote(s.addr), strconv.Quote(s.name), s.typ)
	path := strings.ReplaceAll(url.PathEscape(s.name), "%2F", "/")
	role := s.role
	if s.only != nil {
		role += " for " + strconv.Quote(s.name) + " only"
	}
	return fmt.Sprintf(`# Run this on the client. Every machine of the cluster serves all models.
# The token %s has the role %s, and cannot be shown again.
mkdir -p jubatus-tls && cat > jubatus-tls/ca.crt <<'END'
%sEND
export JUBATUS_TOKEN=%s

%s %s

%[5]s --output jubatus.zip %[7]s
PYTHONPATH=jubatus.zip python3 -c %s
`, strconv.Quote(s.tokenName), role, s.authority, s.token,
		curl, shell.Quote("https://"+s.addr+"/v1/"+path+"/get_config"), shell.Quote("https://"+s.addr+"/client/python"), shell.Quote(python))
}
