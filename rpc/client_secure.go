package rpc

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/jubatus/jubatus-go/rpc/internal/sock"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// secureConn encrypts a new connection and presents the token, as the options say. If that
// fails, it closes the connection.
func (c *Client) secureConn(ctx context.Context, nc net.Conn) (net.Conn, error) {
	raw := nc
	stop := context.AfterFunc(ctx, func() { raw.Close() })
	defer stop()

	if c.opt.TLS != nil {
		if config := c.opt.TLS(); config != nil {
			t := sock.NewTLS(nc, nil, c.opt.RawSyscalls, config)
			if err := t.Handshake(ctx); err != nil {
				raw.Close()
				return nil, fmt.Errorf("TLS: %w", err)
			}
			nc = t
		}
	}
	if c.opt.Token != "" {
		if err := presentToken(nc, c.opt.Token); err != nil {
			raw.Close()
			return nil, fmt.Errorf("present the token: %w", err)
		}
	}
	return nc, nil
}

// presentToken calls the method authenticate with secret on nc, which has no other calls yet.
func presentToken(nc net.Conn, secret string) error {
	request := mpack.AppendRaw([]byte{0x94, typeRequest, 0}, methodAuthenticate)
	if _, err := nc.Write(mpack.AppendRaw(append(request, 0x91), secret)); err != nil {
		return err
	}
	in := newMessageReader(anonymousMaxFrame)
	for {
		msg, err := in.next()
		if err == nil && msg == nil {
			if err = in.fill(nc); err == nil {
				continue
			}
		}
		if err != nil {
			return err
		}
		_, failure, result, ok := in.s.parseResponse(msg)
		refused := &RemoteError{Object: failure, Result: result}
		switch {
		case !ok:
			return errBadMessage
		case errors.Is(refused, ErrMethodNotFound):
			return nil
		case failure[0] != 0xc0:
			return refused
		case result[0] != 0xc3:
			return ErrToken
		}
		return nil
	}
}
