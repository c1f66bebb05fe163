// Package demo implements "jubatus demo": it starts a cluster on one machine,
// with three nodes and their proxies, trains it through these, lets the servers
// share what they have learned, and shows that it survives the loss of a node.
package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

const (
	typ         = "classifier"
	name        = "demo" // the name of the demo's cluster
	servers     = 3
	stepTimeout = time.Minute
	callTimeout = 10 * time.Second
	pollPeriod  = 50 * time.Millisecond
)

// Command returns the command.
func Command() *cli.Command {
	return command.New(command.Spec{
		Name:  "demo",
		Usage: "start, train and test a cluster of classifiers on this machine",
		Description: `Starts three nodes, each a server with a proxy and an etcd member, on free ports of
127.0.0.1, with their files in a temporary directory. Trains them through the proxies with
sentences and with Fisher's iris data. Shows the accuracy of each server on other data,
before and after the servers share what they have learned. Then kills the node of etcd's
leader and deletes its disk while a client sends updates. It replaces that node, and fails
unless every server has every acknowledged update.

The nodes have certificates, like those of "jubatus up". On Linux, they refuse other accounts.`,
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "keep", Usage: "leave the cluster running, and show how to use it"},
		},
		IgnoresSurplus: true,
		Run:            action,
	})
}

func action(c *cli.Context, _ []string) error {
	ctx, stop := signal.NotifyContext(c.Context, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	signal.Ignore(syscall.SIGPIPE) // a closed output must not end this process before the others
	err := run(ctx, c.App.Writer, c.Bool("keep"))
	if err != nil && ctx.Err() != nil {
		return errors.New("interrupted")
	}
	return err
}

func run(ctx context.Context, out io.Writer, keep bool) (err error) {
	dir, err := os.MkdirTemp("", "jubatus-demo-")
	if err != nil {
		return fmt.Errorf("make a temporary folder: %w", err)
	}
	if err := os.Unsetenv(coordination.TLSVariable); err != nil { // it is a cluster of its own
		return err
	}
	f, err := newFleet(dir, keep)
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	kept := false
	defer func() {
		if !kept {
			err = errors.Join(err, f.stop(), os.RemoveAll(dir))
		}
	}()
	if err := f.start(ctx); err != nil {
		return err
	}
	if err := introduce(ctx, out, f); err != nil {
		return err
	}
	datasets, err := datasets()
	if err != nil {
		return err
	}
	t := newTrainer(out, f)
	defer t.close()
	for _, d := range datasets {
		if err := t.run(ctx, &d); err != nil {
			return fmt.Errorf("%s: %w", d.name, err)
		}
	}
	if err := t.failover(ctx, f); err != nil {
		return fmt.Errorf("failover: %w", err)
	}
	if !keep {
		return nil
	}
	if err := f.share(ctx); err != nil {
		return err
	}
	if err := t.stream(ctx); err != nil {
		return err
	}
	kept = true
	f.explain(out)
	return nil
}

// introduce shows the nodes and the coordination tree.
func introduce(ctx context.Context, out io.Writer, f *fleet) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	c, err := etcd.Open(ctx, etcd.Config{Endpoints: ensemble.Addrs(f.slots), TLS: f.certs, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return fmt.Errorf("connect to the cluster: %w", err)
	}
	defer c.Close()
	fmt.Fprintf(out, "A cluster of %d nodes, with %[1]d proxies and %[1]d etcd members:\n\n", servers)
	for _, n := range f.nodes {
		fmt.Fprintf(out, "  %s: server %s, proxy %s, etcd member %s\n", n.name, n.addr(), f.proxyOf(n).addr(), n.slot)
	}
	fmt.Fprint(out, "\nIts tree in etcd:\n\n")
	if err := printTree(ctx, out, c, coord.Root, "  "); err != nil {
		return err
	}
	fmt.Fprintln(out)
	return nil
}

// printTree prints a directory of the coordination tree recursively.
func printTree(ctx context.Context, out io.Writer, c coord.Coordinator, path, indent string) error {
	fmt.Fprintln(out, indent+path)
	return printChildren(ctx, out, c, path, indent+"  ")
}

func printChildren(ctx context.Context, out io.Writer, c coord.Coordinator, path, indent string) error {
	names, err := c.Children(ctx, path)
	if err != nil {
		return fmt.Errorf("show the tree: %w", err)
	}
	for _, name := range names {
		fmt.Fprintln(out, indent+name)
		if err := printChildren(ctx, out, c, path+"/"+name, indent+"  "); err != nil {
			return err
		}
	}
	return nil
}

// explain prints how to use a cluster that is left running.
func (f *fleet) explain(out io.Writer) {
	fmt.Fprintf(out, `The cluster is still running. Open its page, teach it something new, and watch it learn:

  http://%s/

These are its servers. If you kill one, its etcd member ends too, and the page shows it:
`, f.nodes[0].addr())
	for _, n := range f.nodes {
		fmt.Fprintf(out, "  %s   kill -9 %d\n", n.addr(), n.process.Process.Pid)
	}
	fmt.Fprintf(out, `
Ask it from your programs:
  %[1]s call %[2]s %[3]s classify '{"text": "stormcloud in the forecast"}'
  %[1]s call %[2]s %[3]s get_status
  %[1]s jubaconfig -c read -t %[4]s -n %[3]s --cluster %[5]s --tls %[9]s
Look at etcd's members, its leader and its keys:
  %[8]s member list -w table
  %[8]s endpoint status -w table
  %[8]s get --prefix /jubatus --keys-only
Its logs are in %[6]s. Stop it:
  kill %[7]s && sleep 15 && rm -r %[6]s
`, shell.Quote(f.self), f.proxyList(), name, typ, ensemble.String(f.slots), shell.Quote(f.dir), strings.Join(f.pids(), " "),
		etcdctl(os.Environ())+" "+f.etcdctlOptions(), shell.Quote(f.certs.Dir()))
}

// etcdctlOptions returns the options with which etcdctl reaches the members.
func (f *fleet) etcdctlOptions() string {
	file := func(name string) string { return shell.Quote(filepath.Join(f.certs.Dir(), name)) }
	return fmt.Sprintf("--endpoints %s --cacert %s --cert %s --key %s",
		ensemble.String(f.slots), file(cert.AuthorityFile), file(cert.CertFile), file(cert.KeyFile))
}

// etcdctl returns the command that runs etcdctl without an environment's settings for another cluster.
func etcdctl(environment []string) string {
	const command = "ETCDCTL_API=3 etcdctl"
	unset := ""
	for _, entry := range environment {
		if variable, _, _ := strings.Cut(entry, "="); strings.HasPrefix(variable, "ETCDCTL_") && variable != "ETCDCTL_API" {
			unset += "-u " + shell.Quote(variable) + " "
		}
	}
	if unset == "" {
		return command
	}
	return "env " + unset + command
}
