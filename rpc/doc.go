// Package rpc implements MessagePack-RPC over TCP for Jubatus: a server, a
// client, and a pool of clients. It does not depend on learning or clusters, and
// does not decode params and results: both are MessagePack bytes, which package
// mpack reads and writes.
//
// A [Server] passes each [Request] to a [Handler] or an [AsyncHandler]. A [Client] is one connection to a server, and a
// [Pool] keeps clients of many servers. The hardest part is pipelining: the replies on a connection must keep the order
// of its requests, although asynchronous calls finish in any order and on any goroutine. A queue for each connection
// (async.go) holds back a finished reply until all earlier ones are ready.
//
// # Server
//
//	srv := rpc.NewServer(rpc.Options{Threads: 2, IdleTimeout: 10 * time.Second})
//	srv.Handle("get_labels", func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
//		args := mpack.NewReader(req.Params)
//		...
//		return mpack.AppendMapHeader(out, n), nil
//	})
//	go srv.Serve(listener) // returns ErrServerClosed after Shutdown or Close
//	...
//	srv.Shutdown(ctx)
//
// Requests of one connection are executed one after another and answered in
// the order received. Different connections are served in parallel. A Handler
// appends its result to out, the connection's write buffer. If it returns an
// error, the reply depends on the error:
//
//	ErrArgument, mpack cast errors   error 2, result "std::bad_cast"
//	any other error                  its text, result nil
//	a panic                          a fixed text, result nil; the panic is logged
//
// Replies are buffered. They are written when no further complete request has
// arrived, when 64 kB have accumulated, or before a call of a method that was
// slow the last time. HandleUnbounded exempts a method from Options.Threads.
//
// The reply to a call whose handler has called Request.Commit waits for Options.Commit. A connection continues to execute
// pipelined calls meanwhile, so that they share the next commit. The replies to relayed calls are the one exception to
// the order: those that need no commit overtake those that do, so a proxy's queries never wait for a disk.
//
// Handlers that can take long call Request.Check between steps. It ends calls without a
// client, and makes long calls give way to short ones.
//
// For an unknown method, the reply is error 1 with the method's name as the
// result. A notification is executed like a request, but has no reply.
//
// A method registered with HandleAsync starts its work in the connection's
// order, but its Reply can be given later, by any goroutine. The connection
// continues to read requests, with a limited number of unanswered calls, and
// replies are written in the order of the requests. A proxy
// combines this with Client.Start: the goroutine that reads a request writes
// it to the server's connection, and the goroutine that reads the server's
// response writes it to the client's connection. With a Batch, each makes only
// one write for everything that it has read.
//
// Messages may arrive in pieces of any size. Memory is never allocated for
// sizes that a peer declares. If a connection receives anything but a request,
// it is closed without a reply after all earlier requests have been answered.
//
// With Options.Access, each method requires a role, and each connection gets a role from its certificate, its address,
// or a token that it presents with the method authenticate. Package access decides. If the server has certificates,
// connections can begin with a TLS handshake.
//
// HandleHTTP passes connections whose first byte is a letter to an HTTP server.
// Its handlers make calls with Server.Execute, or large ones and streams through
// Server.Dial, a connection in memory. Package web contains these handlers for Jubatus.
//
// # Client
//
//	c, err := rpc.Dial(ctx, "127.0.0.1:9199", 10*time.Second)
//	result, err := c.Call(ctx, "get_labels", params)  // params: an encoded array
//	result, err := c.CallArgs(ctx, "get_labels", "")  // for tests and tools
//
// Concurrent calls share the connection. Send sends a call without waiting for
// its result. A Client does not reconnect: when its connection is closed, it can
// no longer be used. A Pool replaces such clients and closes idle ones:
//
//	p := rpc.NewPool(rpc.PoolOptions{Expire: time.Minute, Conns: 4})
//	result, err := p.Call(ctx, addr, conn, method, params)
//
// ClientOptions.TLS encrypts connections, and ClientOptions.Token presents a token.
//
// A server executes the calls of one connection one after another. A Pool
// therefore has several connections to each server, and the number conn selects
// one of them. A proxy passes Request.Conn, so that the calls of one client
// keep their order and those of different clients run in parallel.
//
// With errors.Is, errors of calls match ErrConnect, ErrTimeout or ErrClosed.
// Errors returned by the server are a *RemoteError and match ErrMethodNotFound
// or ErrArgument. If the operating system closed the connection, the error is
// a *SystemError. NotSent reports whether a failed call was certainly not
// executed and can be sent to another server.
package rpc
