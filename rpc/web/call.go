package web

import (
	"context"
	"fmt"
	"mime"
	"net"
	"net/http"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// target is the method that a request calls, and the cluster.
type target struct {
	*service.Method
	cluster string
	named   bool // whether the cluster's name is the first argument
}

// appendHead appends the beginning of a call's params; the arguments follow.
func (t target) appendHead(b []byte) []byte {
	if !t.named {
		return mpack.AppendArrayHeader(b, len(t.Args))
	}
	n := 1 + len(t.Args) + optional.Flags(t.Method)
	return mpack.AppendRaw(mpack.AppendArrayHeader(b, n), t.cluster)
}

// appendTail appends what follows the arguments: the request for the optional fields of the result.
func (t target) appendTail(b []byte) []byte {
	for range optional.Flags(t.Method) {
		b = mpack.AppendBool(b, true)
	}
	return b
}

// call answers a request for a call.
func (s *site) call(w http.ResponseWriter, r *http.Request) {
	t, err := s.target(r)
	if err == nil {
		err = allowed(w, r, t.Method)
	}
	if err == nil {
		err = s.permitCall(w, r, t.Method)
	}
	var compressed bool
	if err == nil {
		compressed, err = contentEncoding(w, r)
	}
	if err == nil {
		err = s.intents.admit(r.Header.Get(intentHeader))
	}
	if err != nil {
		fail(w, explain(err, r.PathValue("method")))
		return
	}
	if r.Method == http.MethodPost && isLines(r.Header.Get("Content-Type")) {
		s.stream(w, r, t, compressed)
		return
	}
	b := s.newBody(w, r, compressed)
	defer b.buffer.release()
	defer b.memory.Close()
	defer b.finish()
	result, err := s.answer(w, r, t, b)
	b.closeIfFailed()
	switch {
	case err == nil:
		replyHeader(w, http.StatusOK, len(result))
		w.Write(append(result, '\n')) //nolint:errcheck // the client has disconnected
	case b.refused && b.ctrl.EnableFullDuplex() == nil:
		fail(w, explain(err, t.Name))
		b.skip(s.closing)
	default:
		fail(w, explain(err, t.Name))
	}
}

// target finds the method of a request.
func (s *site) target(r *http.Request) (target, error) {
	name, cluster := r.PathValue("method"), r.PathValue("name")
	if s.Proxy && cluster == "" {
		for i, m := range service.Unnamed() {
			if m.Name == name && m.Role == service.Read {
				return target{Method: &service.Unnamed()[i]}, nil
			}
		}
	}
	table, cluster, err := s.service(r.PathValue("type"), cluster)
	if err != nil {
		return target{}, err
	}
	m, ok := table.Method(name)
	switch {
	case !ok || m.Role == service.Node:
		hint := "the methods are in docs/methods.md"
		if meant := table.Suggest(name); meant != "" {
			hint = fmt.Sprintf("did you mean %q?", meant)
		}
		return target{}, &callError{status: http.StatusNotFound, Code: "unknown_method", Message: fmt.Sprintf("there is no method %q; %s", name, hint)}
	case s.Proxy && cluster == "":
		return target{}, &callError{status: http.StatusNotFound, Code: "no_cluster",
			Message: "a proxy needs the name of a cluster: " + s.path(name)}
	}
	return target{Method: m, cluster: cluster, named: true}, nil
}

// allowed checks the HTTP method. GET cannot call methods that change anything,
// because any web page can cause it with an image.
func allowed(w http.ResponseWriter, r *http.Request, m *service.Method) error {
	verbs := "POST"
	if m.Role == service.Read {
		verbs = "GET, HEAD, POST"
	}
	if r.Method == http.MethodPost || isQuery(r) && m.Role == service.Read {
		return nil
	}
	w.Header().Set("Allow", verbs)
	return &callError{status: http.StatusMethodNotAllowed, Code: "wrong_verb",
		Message: fmt.Sprintf("%s answers %s, not %s", m.Name, verbs, r.Method)}
}

// isQuery reports whether a request has its arguments in the URL, and no body.
func isQuery(r *http.Request) bool { return r.Method == http.MethodGet || r.Method == http.MethodHead }

// answer makes the call and returns its result as JSON, which b holds.
func (s *site) answer(w http.ResponseWriter, r *http.Request, t target, b *body) ([]byte, error) {
	params, err := arguments(r, t, b)
	if err == nil {
		err = endReading(w)
	}
	if err != nil {
		return nil, err
	}
	if s.tokenEnded(r) { // an upload can take minutes
		return nil, unauthorized(w, rpc.ErrToken)
	}

	result, err := s.execute(r.Context(), r, t.Name, params)
	b.hold(len(result))
	if err != nil {
		return nil, err
	}
	next, text := newBuffer(min(4*len(result), maxPooled))
	text, err = jsonwire.AppendResult(text, t.Result.Type, result)
	b.replace(next)
	b.hold(0)
	if err == nil {
		err = s.server.Memory().Reply(len(text))
	}
	b.hold(len(text))
	return text, err
}

// execute makes a call for a request, without a connection if the server can do that.
func (s *site) execute(ctx context.Context, r *http.Request, method string, params []byte) ([]byte, error) {
	if s.server.Executes(method, len(params)) {
		return s.server.Execute(ctx, peer(r.RemoteAddr), caller(r), method, params)
	}
	c := rpc.NewClient("", s.client(r))
	defer c.Close()
	return c.Call(ctx, method, params)
}

// arguments returns the params of a call, which b holds.
func arguments(r *http.Request, t target, b *body) ([]byte, error) {
	if isQuery(r) {
		params, err := jsonwire.AppendQuery(t.appendHead(nil), t.Method, r.URL.Query())
		return t.appendTail(params), err
	}
	if err := b.read(); err != nil {
		return nil, err
	}
	// Most params are about as long as their text. Those beyond the first buffer are counted as they grow.
	next, params := newBuffer(min(len(b.text)+len(t.cluster)+16, maxPooled))
	params, err := jsonwire.AppendArgsWithin(t.appendHead(params), t.Method, b.text, b.reserve)
	params = t.appendTail(params)
	b.text = nil
	if err == nil { // an error refers to the text
		b.replace(next)
	}
	b.hold(len(params))
	return params, err
}

// client returns the options of an RPC client for one request.
func (s *site) client(r *http.Request) rpc.ClientOptions {
	return rpc.ClientOptions{Memory: s.server.Memory(), Dial: func(context.Context, string) (net.Conn, error) {
		return s.server.DialFor(r.Context(), peer(r.RemoteAddr), caller(r))
	}}
}

// isLines reports whether a content type means one JSON value per line.
func isLines(contentType string) bool {
	if contentType == "" || contentType == "application/json" {
		return false
	}
	media, _, err := mime.ParseMediaType(contentType)
	return err == nil && (media == "application/x-ndjson" || media == "application/ndjson" || media == "application/jsonl")
}
