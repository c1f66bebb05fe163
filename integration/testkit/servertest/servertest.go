// Package servertest runs servers in the process of a test.
package servertest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/engines"
)

// Server is a running standalone server.
type Server struct {
	Addr string

	cancel context.CancelFunc
	result chan error
}

// Start starts a server on a loopback address, or on any free port if that is
// empty. Calls can be made at once. Its configuration and its models are in dir.
func Start(typ, config, dir, addr string) (*Server, error) {
	factory, ok := engines.Lookup(typ)
	if !ok {
		return nil, fmt.Errorf("there is no engine of type %s", typ)
	}
	if addr == "" {
		addr = "127.0.0.1:0"
	}
	path := filepath.Join(dir, "config.json")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		return nil, fmt.Errorf("write configuration: %w", err)
	}
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, err
	}
	serving := make(chan struct{})
	n, err := learner.New(learner.Options{
		Type: typ, Program: "juba" + typ, Version: "test",
		Addr: "127.0.0.1", Bind: "127.0.0.1", Port: l.Addr().(*net.TCPAddr).Port,
		DataDir: dir, ConfigPath: path,
		Listener: l, Serving: func() { close(serving) },
	}, factory)
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	ctx, cancel := context.WithCancel(context.Background())
	s := &Server{Addr: l.Addr().String(), cancel: cancel, result: make(chan error, 1)}
	go func() {
		defer l.Close()
		s.result <- n.Run(ctx)
	}()
	select {
	case <-serving:
		return s, nil
	case err := <-s.result:
		cancel()
		return nil, err
	}
}

// Stop stops the server and waits until it has stopped.
func (s *Server) Stop() error {
	s.cancel()
	return <-s.result
}
