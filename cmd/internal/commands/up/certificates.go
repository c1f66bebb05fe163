package up

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

const timeFormat = "2006-01-02 15:04"

// CertificateCommand returns the command "jubatus cert".
func CertificateCommand() *cli.Command {
	return command.Group(&cli.Command{
		Name:  "cert",
		Usage: "show, issue and revoke the certificates of a cluster that \"jubatus up\" runs",
		Subcommands: []*cli.Command{
			command.New(command.Spec{
				Name: "show", Usage: "show this machine's certificate, and how to use it with etcdctl and curl",
				Flags: flags(),
				Run:   action((*tool).show),
			}),
			command.New(command.Spec{
				Name: "token", Usage: "print the command with which another machine joins the cluster",
				Flags: flags(),
				Run:   action((*tool).invite),
			}),
			command.New(command.Spec{
				Name: "issue", Usage: "write a certificate for a client to a directory", Args: "DIR",
				Description: "To renew a certificate, repeat its --name and --role with another DIR. Both are valid until they\nexpire, or until their name is removed.",
				Flags: flags(
					&cli.StringFlag{Name: "role", Usage: "what the client may do: " + role.OfClients, Value: "read"},
					&cli.StringFlag{Name: "name", Usage: "`NAME` of the client, with which its certificate can be revoked; required"},
					&cli.IntFlag{Name: "days", Usage: "how long the certificate is valid", Value: 365}),
				Run: action((*tool).issue),
			}),
			command.New(command.Spec{
				Name: "create", Usage: "write certificates for all machines of a cluster without \"jubatus up\"", Args: "DIR MACHINE...",
				Flags: flags(
					&cli.IntFlag{Name: "days", Usage: "how long the certificates are valid", Value: 365}),
				Run: action((*tool).create),
			}),
			command.New(command.Spec{
				Name: "extend", Usage: "make the cluster's authority valid at all times",
				Description: "This is for an authority that \"jubatus cluster check\" names. It keeps its name and its key, so all\ncertificates and tokens stay valid. The cluster need not run.",
				Flags:       flags(),
				Run:         action((*tool).extend),
			}),
			command.New(command.Spec{
				Name: "list", Usage: "list the machines and clients with a certificate",
				Flags: flags(),
				Run:   action((*tool).list),
			}),
			command.New(command.Spec{
				Name: "remove", Usage: "exclude a machine or client from the cluster", Args: "NAME",
				Flags: flags(
					&cli.BoolFlag{Name: "force", Usage: "also if the cluster loses its majority, or data that only this machine has"}),
				Run: action((*tool).revoke),
			}),
		},
	})
}

func (t *tool) invite() error {
	m := coordination.MachineWith(t.cli.String("tls"))
	if m == nil {
		return errors.New("run this on a machine on which \"jubatus up\" runs")
	}
	return t.with(func(ctx context.Context, c coord.Coordinator) error {
		line, err := invite(ctx, c, m)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintln(t.cli.App.Writer, line)
		return err
	})
}

func (t *tool) extend() error {
	if err := t.locate(); err != nil {
		return err
	}
	dir := t.cluster.TLS.Dir()
	if !exists(dir, cert.AuthorityKeyFile) {
		return fmt.Errorf("%s lacks the authority's key: run this on a machine that hosts a member", dir)
	}
	if err := cert.Extend(dir); err != nil {
		return err
	}

	_, err := fmt.Fprintf(t.cli.App.Writer, `The authority in %s is valid at all times. Now:
1. Copy that file over %s on all other machines, and give it to all clients.
2. Restart "jubatus up" on every machine, one after the other.
3. If a machine then says that its certificate has expired or is not valid yet, let it join again with "jubatus cert token".
   It keeps its data.
`, filepath.Join(dir, cert.AuthorityFile), cert.AuthorityFile)
	return err
}

func (t *tool) issue() error {
	r := role.Parse(t.cli.String("role"))
	if !r.ForClients() {
		return fmt.Errorf("the role %q is not %s", t.cli.String("role"), role.OfClients)
	}
	days := t.cli.Int("days")
	if err := checkDays(days); err != nil {
		return err
	}
	dir, name := t.args[0], t.cli.String("name")
	if !t.cli.IsSet("name") {
		return errors.New("--name is needed")
	}
	if _, err := os.Stat(filepath.Join(dir, cert.CertFile)); err == nil {
		return fmt.Errorf("%s has a certificate already", dir)
	}

	connect.SetSubject(t.cli, name)
	return t.with(func(ctx context.Context, c coord.Coordinator) error {
		err := enroll.IssueClient(ctx, c, t.cluster.TLS, dir, name, r, time.Duration(days)*24*time.Hour)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(t.cli.App.Writer, "%s can use the files in %s, with --tls or JUBATUS_TLS. To revoke them: jubatus cert remove %s\n",
			name, dir, shell.Quote(name))
		return err
	})
}

func (t *tool) list() error {
	return t.with(func(ctx context.Context, c coord.Coordinator) error {
		all, err := issued.List(ctx, c)
		if err != nil {
			return err
		}
		rows := [][]string{{"NAME", "ROLE", "ADDRESS", "EXPIRES"}}
		for _, one := range all {
			if one.Expired(time.Now()) && !one.IsMachine() {
				continue
			}
			expires := one.Expires.Local().Format(timeFormat)
			if one.Revoked {
				expires = "removed"
			}
			rows = append(rows, []string{one.Name, one.Role, cmp.Or(one.Address, "-"), expires})
		}
		return display.Table(t.cli.App.Writer, rows)
	})
}

func (t *tool) show() error {
	if err := t.locate(); err != nil {
		return err
	}
	certs := t.cluster.TLS
	leaf := certs.Certificate()
	validity := "valid until " + leaf.NotAfter.Local().Format(timeFormat)
	if err := cert.CheckTime(leaf, time.Now()); err != nil {
		validity = err.Error()
	}
	endpoint, err := t.endpoint()
	if err != nil {
		fmt.Fprintln(t.cli.App.ErrWriter, "the members may have changed, because the cluster does not answer: "+err.Error())
	}
	agent := "https://HOST:PORT"
	if m := coordination.MachineWith(t.cli.String("tls")); m != nil {
		agent = "https://" + coord.Identity{Host: m.Address, Port: m.Port}.Addr()
	}
	return show(t.cli.App.Writer, shown{
		cluster: certs.Cluster(), name: leaf.Subject.CommonName, validity: validity,
		fingerprint: fmt.Sprintf("%x", sha256.Sum256(leaf.Raw)),
		dir:         certs.Dir(), endpoints: "https://" + endpoint, agent: agent,
	})
}

// endpoint returns the address of a single member, because some commands of etcdctl refuse several. It prefers
// this machine's member, and then any that answers. After an error, it also returns the first known address.
func (t *tool) endpoint() (addr string, err error) {
	slot, _, _ := strings.Cut(t.cluster.Cluster, ",")
	own := coordination.MachineWith(t.cli.String("tls"))
	err = t.with(func(ctx context.Context, c coord.Coordinator) error {
		if _, err := c.Get(ctx, etcd.MembersKey); err != nil {
			return err
		}
		slot = cmp.Or(c.Endpoint(), slot)
		if own == nil {
			return nil
		}
		a := ensemble.Ask(ctx, t.cluster.TLS, []string{own.Slot()})[own.Slot()]
		if a != nil && a.Member != nil && !a.Member.Learner {
			slot = own.Slot()
		}
		return nil
	})
	addr, _, _ = strings.Cut(slot, "/")
	return addr, err
}

// shown is what "jubatus cert show" shows.
type shown struct {
	cluster, name, validity, fingerprint string
	dir, endpoints, agent                string
}

func show(out io.Writer, s shown) error {
	file := func(name string) string { return shell.Quote(filepath.Join(s.dir, name)) }
	ca, own, key := file(cert.AuthorityFile), file(cert.CertFile), file(cert.KeyFile)
	_, err := fmt.Fprintf(out, `cluster      %s
node         %s
certificate  %s
fingerprint  %s
directory    %s

etcdctl --endpoints %s --cacert %s --cert %s --key %s get --prefix --keys-only /jubatus

export ETCDCTL_ENDPOINTS=%[6]s ETCDCTL_CACERT=%[7]s ETCDCTL_CERT=%[8]s ETCDCTL_KEY=%[9]s

curl --cacert %[7]s --cert %[8]s --key %[9]s %[10]s
`, s.cluster, cmp.Or(s.name, "-"), s.validity, s.fingerprint, s.dir, shell.Quote(s.endpoints), ca, own, key, shell.Quote(s.agent+"/metrics"))
	return err
}
