package rpc

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/rpc/limits/idle"
)

// distantConn is a connection with a delay in each direction.
type distantConn struct {
	net.Conn
	delay time.Duration
}

func (c distantConn) Write(b []byte) (int, error) {
	time.Sleep(c.delay)
	return c.Conn.Write(b)
}

func (c distantConn) Read(b []byte) (int, error) {
	defer time.Sleep(c.delay)
	return c.Conn.Read(b)
}

func TestCallsDoNotCrossIdleTimeout(t *testing.T) {
	for name, options := range map[string]PoolOptions{
		"the client reconnects":        {Expire: idle.Limit(time.Minute, nil)},
		"the server waits for a relay": {Expire: idle.Relayed / 2, Client: ClientOptions{Relay: true}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := NewServer(Options{IdleTimeout: time.Second})
				s.Handle("echo", echo)
				_, near := bubble(t, s)
				options.Client.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
					c, err := near.Dial(ctx, addr)
					return distantConn{c, 300 * time.Millisecond}, err
				}
				p := NewPool(options)
				defer p.Close()

				for pause := time.Duration(0); pause < 11*time.Second; pause += 70 * time.Millisecond {
					time.Sleep(pause)
					if _, err := p.Call(t.Context(), "a", 0, "echo", []byte{0x90}); err != nil {
						t.Errorf("after a pause of %v: %v", pause, err)
					}
				}
			})
		})
	}
}
