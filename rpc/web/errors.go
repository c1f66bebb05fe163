package web

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/outcome"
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

// explain returns the error of a call as clients receive it.
func explain(err error, method string) *callError {
	var e *callError
	var input *jsonwire.Error
	switch {
	case errors.As(err, &e):
		e.Method = method
		return e
	case errors.As(err, &input):
		return &callError{status: http.StatusBadRequest, Code: "bad_argument", Message: err.Error(), Method: method, Argument: input.Argument}
	}
	kind := outcome.Of(err)
	return &callError{status: kind.Status, Code: kind.Code, Message: err.Error(), Method: method}
}
