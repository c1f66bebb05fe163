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
	"text/tabwriter"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/role"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

const timeFormat = "2006-01-02 15:04"

// CertificateCommand returns the command "jubatus cert".
func CertificateCommand() *cli.Command {
	return &cli.Command{
		Name:  "cert",
		Usage: "show, issue and revoke the certificates of a cluster that \"jubatus up\" runs",
		Subcommands: []*cli.Command{
			command("show", "show this machine's certificate, and how to use it with etcdctl and curl", "", nil, (*tool).show),
			command("token", "print the command with which another machine joins the cluster", "", nil, (*tool).invite),
			command("issue", "write a certificate for a client to a directory", "DIR", []cli.Flag{
				&cli.StringFlag{Name: "role", Usage: "what the client may do: read, write or admin", Value: "read"},
				&cli.StringFlag{Name: "name", Usage: "`NAME` of the client, with which its certificate can be revoked; required"},
				&cli.IntFlag{Name: "days", Usage: "how long the certificate is valid", Value: 365},
			}, (*tool).issue),
			command("create", "write certificates for all machines of a cluster without \"jubatus up\"", "DIR MACHINE...", []cli.Flag{
				&cli.IntFlag{Name: "days", Usage: "how long the certificates are valid", Value: 365},
			}, (*tool).create),
			command("list", "list the machines and clients with a certificate", "", nil, (*tool).list),
			command("remove", "exclude a machine or client from the cluster", "NAME", []cli.Flag{
				&cli.BoolFlag{Name: "force", Usage: "also if the cluster loses its majority, or data that only this machine has"},
			}, (*tool).revoke),
		},
	}
}

func (t *tool) invite() error {
	m := coordination.MachineWith(t.cli.String("tls"))
	if m == nil {
		return errors.New("run this on a machine on which \"jubatus up\" runs")
	}
	return t.with(func(ctx context.Context, c coord.Coordinator) error {
		command, err := invite(ctx, c, m)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintln(t.Stdout, command)
		return err
	})
}

func (t *tool) issue() error {
	r := role.Parse(t.cli.String("role"))
	if r == role.None || r == role.Node {
		return fmt.Errorf("the role %q is not read, write or admin", t.cli.String("role"))
	}
	days := t.cli.Int("days")
	if err := checkDays(days); err != nil {
		return err
	}
	dir, name := t.args[0], t.cli.String("name")
	if !t.cli.IsSet("name") { // the cli package would look for a required option only before DIR
		return errors.New("--name is needed")
	}
	if _, err := os.Stat(filepath.Join(dir, cert.CertFile)); err == nil {
		return fmt.Errorf("%s has a certificate already", dir)
	}
	return t.with(func(ctx context.Context, c coord.Coordinator) error {
		err := enroll.IssueClient(ctx, c, t.location.TLS, dir, name, r, time.Duration(days)*24*time.Hour)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(t.Stdout, "%s can use the files in %s, with --tls or JUBATUS_TLS. To revoke them: jubatus cert remove %s\n", name, dir, name)
		return err
	})
}

func (t *tool) list() error {
	return t.with(func(ctx context.Context, c coord.Coordinator) error {
		all, err := enroll.Certificates(ctx, c)
		if err != nil {
			return err
		}
		w := tabwriter.NewWriter(t.Stdout, 0, 0, 2, ' ', 0)
		fmt.Fprintln(w, "NAME\tROLE\tADDRESS\tEXPIRES")
		for _, one := range all {
			expires := one.Expires.Local().Format(timeFormat)
			if one.Revoked {
				expires = "removed"
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", one.Name, one.Role, cmp.Or(one.Address, "-"), expires)
		}
		return w.Flush()
	})
}

func (t *tool) show() error {
	if err := t.locate(); err != nil {
		return err
	}
	certs := t.location.TLS
	leaf := certs.Certificate()
	validity := "valid until " + leaf.NotAfter.Local().Format(timeFormat)
	if err := cert.CheckTime(leaf, time.Now()); err != nil {
		validity = err.Error()
	}
	endpoint, err := t.endpoint()
	if err != nil {
		fmt.Fprintln(t.Stderr, "the members may have changed, because the cluster does not answer: "+err.Error())
	}
	agent := "https://HOST:PORT"
	if m := coordination.MachineWith(t.cli.String("tls")); m != nil {
		agent = "https://" + coord.Identity{Host: m.Address, Port: m.Port}.Addr()
	}
	return show(t.Stdout, shown{
		cluster: certs.Cluster(), name: leaf.Subject.CommonName, validity: validity,
		fingerprint: fmt.Sprintf("%x", sha256.Sum256(leaf.Raw)),
		dir:         certs.Dir(), endpoints: "https://" + endpoint, agent: agent,
	})
}

// endpoint returns the address of a single member, because some commands of etcdctl refuse several. It prefers this
// machine's, and then any that answers. With an error, it returns the first one that is known.
func (t *tool) endpoint() (addr string, err error) {
	slot, _, _ := strings.Cut(t.location.Cluster, ",")
	own := coordination.MachineWith(t.cli.String("tls"))
	err = t.with(func(ctx context.Context, c coord.Coordinator) error {
		if _, err := c.Get(ctx, etcd.MembersKey); err != nil {
			return err
		}
		slot = cmp.Or(c.Endpoint(), slot)
		if own == nil {
			return nil
		}
		a := member.Ask(ctx, t.location.TLS, []string{own.Slot()})[own.Slot()]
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

curl --cacert %[7]s --cert %[8]s --key %[9]s %[10]s/metrics
`, s.cluster, cmp.Or(s.name, "-"), s.validity, s.fingerprint, s.dir, s.endpoints, ca, own, key, s.agent)
	return err
}
