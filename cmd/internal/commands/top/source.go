package top

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

const (
	answerLimit = 5 * time.Second // the timeout for connecting, and between two views
	maxView     = 64 << 20        // bytes
	keptLines   = 200             // recent log lines
)

// source is a process that shows its cluster.
type source struct {
	server    connect.Server
	addr      string // the address of the current request, chosen among the server's addresses
	typ, name string

	client *http.Client
}

// newClient returns a client that does not use proxies of the environment, since clusters
// are nearby.
func newClient(o connect.Server) *http.Client {
	return &http.Client{Transport: &http.Transport{
		DialContext:           o.Dialer(&net.Dialer{Timeout: answerLimit}),
		ResponseHeaderTimeout: answerLimit,
	}}
}

// open chooses an address and sends a request, for a stream of views or for one.
func (s *source) open(ctx context.Context, accept string) (_ io.ReadCloser, err error) {
	if s.addr, err = s.server.Choose(ctx, answerLimit); err != nil {
		return nil, err
	}

	query := url.Values{"type": {s.typ}, "name": {s.name}}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.addr+"/cluster?"+query.Encode(), nil)
	if err != nil {
		return nil, fmt.Errorf("%q is not an address such as localhost:9199", s.addr)
	}

	// Servers refuse unknown host names, to protect against DNS rebinding. Without the port, they would take this
	// command for a reverse proxy.
	r.Host = net.JoinHostPort("localhost", r.URL.Port())

	r.Header.Set("Accept", accept)
	if s.server.Token != "" {
		r.Header.Set("Authorization", "Bearer "+s.server.Token)
	}
	answer, err := s.client.Do(r)
	if err != nil {
		return nil, s.explain(err)
	}
	if answer.StatusCode == http.StatusOK {
		return answer.Body, nil
	}
	defer answer.Body.Close()
	var failure struct {
		Error struct{ Code, Message string }
	}
	err = json.NewDecoder(io.LimitReader(answer.Body, 1<<20)).Decode(&failure)
	switch {
	case err != nil || failure.Error.Code == "not_found":
		return nil, fmt.Errorf("the process at %s does not show its cluster; is it an older version?", s.addr)
	default:
		return nil, fmt.Errorf("%s: %s", s.addr, clean(failure.Error.Message))
	}
}

// explain says why there is no answer.
func (s source) explain(err error) error {
	var network *net.OpError
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("no process answers at %s", s.addr)
	case errors.As(err, &network) && network.Op == "dial":
		return fmt.Errorf("cannot connect to %s: %w", s.addr, network.Err)
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET), strings.Contains(err.Error(), "malformed HTTP"):
		return fmt.Errorf("the process at %s does not answer HTTP; was it started with --no_http?", s.addr)
	default:
		return fmt.Errorf("no answer from %s: %w", s.addr, errors.Unwrap(err))
	}
}

// get returns the current view, and its JSON text.
func (s source) get(ctx context.Context) ([]byte, *overview.View, error) {
	body, err := s.open(ctx, "application/json")
	if err != nil {
		return nil, nil, err
	}
	defer body.Close()
	text, err := io.ReadAll(io.LimitReader(body, maxView))
	view := &overview.View{}
	if err == nil {
		err = json.Unmarshal(text, view)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("the answer of %s is invalid: %w", s.addr, err)
	}
	return text, view, nil
}

// follow calls show with every view until the stream ends. Each has the latest log
// lines, and the last MIX if there was one.
func (s source) follow(ctx context.Context, show func(*overview.View)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	body, err := s.open(ctx, "text/event-stream")
	if err != nil {
		return err
	}
	defer body.Close()
	silence := time.AfterFunc(answerLimit, cancel)
	defer silence.Stop()
	events := bufio.NewScanner(body)
	events.Buffer(nil, maxView)
	var last overview.View
	for events.Scan() {
		text, ok := bytes.CutPrefix(events.Bytes(), []byte("data: "))
		if !ok {
			continue
		}
		silence.Reset(answerLimit)
		view := &overview.View{}
		if err := json.Unmarshal(text, view); err != nil {
			return fmt.Errorf("the answer of %s is invalid: %w", s.addr, err)
		}
		view.Log = append(last.Log, view.Log...)
		view.Log = view.Log[max(0, len(view.Log)-keptLines):]
		if len(view.Rounds) == 0 {
			view.Rounds = last.Rounds
		}
		last = *view
		show(view)
	}
	return fmt.Errorf("%s does not answer any more", s.addr)
}
