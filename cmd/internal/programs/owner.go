package programs

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/internal/daemon"
)

// parentInterval is how often a server with --owned checks that its parent process still runs.
const parentInterval = time.Second

// owner is the process that has started a server with --owned, as Python's jubatus.local does.
type owner struct {
	pid  int
	conn net.Conn // the server's standard input
}

// serveOwner answers calls until the server's owner ends or releases it.
func (r *server) serveOwner() error {
	// A service manager signals all processes of a service, and the owner may then still want to save its model.
	// Unlike signal.Ignore, this is not inherited by child processes.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGPIPE)

	conn, err := net.FileConn(os.Stdin)
	if err != nil {
		return r.usageError("owned needs a socket as standard input: " + err.Error())
	}
	defer conn.Close()
	o := owner{pid: os.Getppid(), conn: conn}

	r.serving = func() { fmt.Fprintln(conn, r.Port) }
	n, err := r.newServer()
	if err != nil {
		return r.fatal(err)
	}
	r.logAccess()
	return o.whileAlive(n.Run)
}

// checkOwned is check for a server with --owned. It opens the port first, because other settings depend on its number.
func (r *server) checkOwned() error {
	if !r.options.Given("rpc-port") {
		r.Port = 0
	}
	listener, err := daemon.Listen(r.bind, r.Port)
	if err != nil {
		return r.fatal(err)
	}

	r.listener = listener
	r.Port = listener.Addr().(*net.TCPAddr).Port
	r.Daemon = false // a daemon would have no owner
	return r.check()
}

// whileAlive runs work, and stops it when the owner closes its socket or ends.
func (o owner) whileAlive(work func(context.Context) error) error {
	ctx, cancel := context.WithCancel(context.Background())
	var watchers sync.WaitGroup
	watchers.Go(func() {
		_, _ = io.Copy(io.Discard, o.conn) // an error also means that the owner is gone
		cancel()
	})
	watchers.Go(func() {
		o.awaitExit(ctx)
		o.conn.Close()
	})

	err := work(ctx)
	cancel()
	watchers.Wait()
	return err
}

// awaitExit returns when the owner has ended or ctx is done. The socket alone does not show that, because a
// fork of the owner may have a copy of it.
func (o owner) awaitExit(ctx context.Context) {
	for os.Getppid() == o.pid {
		select {
		case <-ctx.Done():
			return
		case <-time.After(parentInterval):
		}
	}
}
