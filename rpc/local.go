package rpc

import (
	"context"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Call executes a method in the caller's goroutine, without a connection, and returns the result or error that
// Client.Call would return. The server's Options do not apply, methods registered with HandleAsync cannot be called,
// and panics are not recovered.
func (s *Server) Call(ctx context.Context, method string, params []byte) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	m := (*s.methods.Load())[method]
	if m == nil || m.sync == nil {
		return nil, &RemoteError{Object: mpack.AppendUint(nil, codeMethodNotFound), Result: mpack.AppendRaw(nil, method)}
	}
	req := Request{Method: []byte(method), Params: params}
	defer req.releaseAttachment()
	result, err := m.sync(ctx, &req, nil)
	if err != nil {
		return nil, AsRemote(err)
	}
	if req.attached != nil {
		result = append(result, req.attached.body...)
	}
	return result, nil
}

// AsRemote returns the error of a handler as a client would receive it, or nil.
func AsRemote(err error) error {
	if err == nil {
		return nil
	}
	d := mpack.Decode(new(mpack.NewReader(appendError(nil, err))))
	remote := &RemoteError{Object: mpack.Read(d, (*mpack.Reader).Object), Result: mpack.Read(d, (*mpack.Reader).Object)}
	if err := d.Err(); err != nil {
		return err
	}
	return remote
}
