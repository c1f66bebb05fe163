package web

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/budget"
	"github.com/jubatus/jubatus-go/internal/wire/outcome"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/learner/service/jsonwire"
	"github.com/jubatus/jubatus-go/rpc"
)

// callError is an error as clients receive it.
type callError struct {
	status   int
	Code     string `json:"code"`
	Message  string `json:"message"`
	Method   string `json:"method,omitempty"`
	Argument string `json:"argument,omitempty"`
}

func (e *callError) Error() string { return e.Message }

// encode returns {"error": {…}}.
func (e *callError) encode() []byte {
	var b strings.Builder
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.Encode(map[string]*callError{"error": e}) //nolint:errcheck // it has only strings
	return []byte(strings.TrimSuffix(b.String(), "\n"))
}

// fail sends an error.
func fail(w http.ResponseWriter, e *callError) {
	if e.status == http.StatusServiceUnavailable || e.status == http.StatusTooManyRequests {
		w.Header().Set("Retry-After", "1")
	}
	reply(w, e.status, e.encode())
}

// reply sends JSON.
func reply(w http.ResponseWriter, status int, text []byte) {
	replyHeader(w, status, len(text))
	w.Write(text)           //nolint:errcheck // the client has disconnected
	io.WriteString(w, "\n") //nolint:errcheck // likewise
}

// replyHeader begins a response that has n bytes of JSON and a newline.
func replyHeader(w http.ResponseWriter, status, n int) {
	limitWriting(w, n)
	h := w.Header()
	h["Content-Type"], h["Cache-Control"] = jsonType, noStore
	h["Content-Length"] = []string{strconv.Itoa(n + 1)}
	w.WriteHeader(status)
}

// These values of header fields are shared by all responses.
var (
	jsonType = []string{"application/json"}
	noStore  = []string{"no-store"}
	noSniff  = []string{"nosniff"}
)

// texts are prefixes of errors that the request did not cause. The protocol has
// no codes for them.
var texts = []struct {
	prefix string
	status int
	code   string
}{
	{"internal error", http.StatusInternalServerError, "internal"},
	{service.Leaving, http.StatusServiceUnavailable, "unavailable"},
	{service.NotReady, http.StatusServiceUnavailable, "unavailable"},
	{service.Restoring, http.StatusServiceUnavailable, "unavailable"},
	{service.NotLearning, http.StatusServiceUnavailable, "unavailable"},
	{"no server found: ", http.StatusServiceUnavailable, "unavailable"},
	{"failed to fetch list of CHT entry: ", http.StatusServiceUnavailable, "unavailable"},
	{"connect error in proxy", http.StatusServiceUnavailable, "unavailable"},
	{budget.ErrFull.Error(), http.StatusTooManyRequests, "busy"},
	{rpc.ErrTooLarge.Error(), http.StatusRequestEntityTooLarge, "too_large"},
	{rpc.ErrConnections.Error(), http.StatusServiceUnavailable, "unavailable"},
	{rpc.ErrTooManySessions.Error(), http.StatusServiceUnavailable, "unavailable"},
	{"jubatus::server::common::mprpc::rpc_method_not_found", http.StatusNotFound, "unknown_method"},
}

// explain returns the error of a call as clients receive it.
func explain(err error, method string) *callError {
	var e *callError
	var input *jsonwire.Error
	var remote *rpc.RemoteError
	switch {
	case errors.As(err, &e):
		e.Method = method
		return e
	case errors.As(err, &input):
		return &callError{status: http.StatusBadRequest, Code: "bad_argument", Message: err.Error(), Method: method, Argument: input.Argument}
	case errors.Is(err, rpc.ErrArgument):
		return &callError{status: http.StatusBadRequest, Code: "bad_argument", Message: err.Error(), Method: method}
	case errors.Is(err, rpc.ErrMethodNotFound):
		return &callError{status: http.StatusNotFound, Code: "unknown_method", Message: err.Error(), Method: method}
	case errors.Is(err, budget.ErrFull):
		return &callError{status: http.StatusTooManyRequests, Code: "busy", Message: err.Error(), Method: method}
	case !errors.As(err, &remote):
		return &callError{status: http.StatusServiceUnavailable, Code: "unavailable", Message: err.Error(), Method: method}
	}
	if outcome.Unknown(remote.Error()) {
		return &callError{status: http.StatusServiceUnavailable, Code: "unavailable", Message: err.Error(), Method: method}
	}
	e = &callError{status: http.StatusConflict, Code: "failed", Message: err.Error(), Method: method}
	text := outcome.Unquoted(e.Message)
	for _, t := range texts {
		if strings.HasPrefix(text, t.prefix) {
			e.status, e.Code = t.status, t.code
		}
	}
	return e
}
