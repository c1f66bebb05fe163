package web_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/race"
	"github.com/jubatus/jubatus-go/integration/testkit/servertest"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/proxy"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const waitLimit = poll.Limit

// tolerance is how much doubles may differ, relative to their size.
const tolerance = 1e-9

// Every recorded conversation gets the same answers by HTTP as by RPC, from a
// server and through a proxy.
func TestGolden(t *testing.T) {
	need.Long(t)
	t.Parallel()
	// The engines' own tests always replay all recordings. With the race detector, that would take minutes here.
	onlyDefaults := race.Enabled || !need.Exhaustive()

	for _, path := range goldentest.Glob(t, "../../learner/testdata/golden/*-*.json") {
		if strings.HasPrefix(filepath.Base(path), "vectors-") {
			continue // they are no conversation
		}
		recorded := goldentest.Read(t, path)
		if onlyDefaults && !strings.HasSuffix(recorded.Name, "-default") {
			continue
		}
		recorded.Calls = recorded.Comparable()
		s, _ := service.Lookup(recorded.Engine)
		// What follows on calls that only servers make cannot be compared.
		if i := slices.IndexFunc(recorded.Calls, func(c goldentest.Call) bool {
			m, ok := s.Method(c.Method)
			return ok && m.Role == service.Node
		}); i >= 0 {
			recorded.Calls = recorded.Calls[:i]
		}
		t.Run(recorded.Name, func(t *testing.T) {
			addr := node(t, recorded)
			goldentest.Replay(t, recorded.Calls, caller(t, s, "http://"+addr+"/v1/"), goldentest.Options{Tolerance: tolerance})
		})
		t.Run(recorded.Name+"/proxy", func(t *testing.T) {
			addr := inFront(t, s, node(t, recorded))
			goldentest.Replay(t, recorded.Calls, caller(t, s, "http://"+addr+"/v1/golden/"), goldentest.Options{Tolerance: tolerance})
		})
	}
}

// node runs a server with a recording's configuration.
func node(t *testing.T, recorded *goldentest.Transcript) (addr string) {
	t.Helper()
	n, err := servertest.Start(recorded.Engine, string(recorded.Config), t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Stop(); err != nil {
			t.Error(err)
		}
	})
	return n.Addr
}

// inFront runs a proxy in front of one server.
func inFront(t *testing.T, s *service.Service, server string) (addr string) {
	t.Helper()
	id, err := coord.ParseIdentity(strings.Replace(server, ":", "_", 1))
	if err != nil {
		t.Fatal(err)
	}
	p := proxy.New(proxy.Options{Engines: learner.Rules, Service: s, View: single(id), Timeout: waitLimit, PoolExpire: waitLimit})
	l := listen(t)
	ended := make(chan error, 1)
	go func() { ended <- p.Serve(l) }()
	t.Cleanup(func() {
		p.Close()
		<-ended
	})
	return l.Addr().String()
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// single is a view of clusters that have one server.
type single coord.Identity

func (s single) Nodes(context.Context, string) ([]coord.Identity, error) {
	return []coord.Identity{coord.Identity(s)}, nil
}

func (s single) Ring(context.Context, string) (*coord.Ring, error) {
	entries := map[string]coord.Identity{}
	for _, hash := range coord.VirtualNodes(coord.Identity(s)) {
		entries[hash] = coord.Identity(s)
	}
	return coord.NewRing(entries), nil
}

// caller calls by HTTP: what was recorded is turned into JSON, and the JSON
// answered into what RPC would answer.
func caller(t *testing.T, s *service.Service, url string) goldentest.Caller {
	transport := &http.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	client := http.Client{Transport: transport, Timeout: waitLimit}
	return func(method string, params []byte) ([]byte, error) {
		m, ok := s.Method(method)
		if !ok {
			m = &service.Method{Name: method}
		}
		body, err := request(m, params)
		if err != nil {
			return nil, err
		}
		r, err := client.Post(url+method, "application/json", bytes.NewReader(body))
		if err != nil {
			return nil, err
		}
		defer r.Body.Close()
		answer, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		if r.StatusCode != http.StatusOK {
			return nil, failure(answer)
		}
		return jsonwire.AppendArg(nil, &m.Result, answer)
	}
}

// request is the body for arguments, with objects where they fit the types.
func request(m *service.Method, params []byte) ([]byte, error) {
	r := mpack.NewReader(params)
	n, err := r.ArrayHeader()
	if err != nil {
		return nil, err
	}
	args := make([]json.RawMessage, n)
	for i := range args {
		start := r
		if err := r.Skip(); err != nil {
			return nil, err
		}
		wire := start.Rest()[:r.Pos()-start.Pos()]
		if i < len(m.Args) {
			args[i], err = jsonwire.AppendResult(nil, m.Args[i].Type, wire)
		}
		if i >= len(m.Args) || err != nil { // a wrong call
			if args[i], err = jsonwire.AppendText(nil, &start); err != nil {
				return nil, err
			}
		}
	}
	switch {
	case len(m.Args) == 1 && n > 0:
		return args[0], nil
	case n == 0:
		return nil, nil
	default:
		return json.Marshal(args)
	}
}

// failure is an error as RPC answers it.
func failure(answer []byte) error {
	var e struct {
		Error struct{ Code, Message string }
	}
	if err := json.Unmarshal(answer, &e); err != nil {
		return errors.New(string(answer))
	}
	switch e.Error.Code {
	case "unknown_method":
		return goldentest.UnknownMethod
	case "bad_argument":
		return goldentest.BadArgument
	}
	text := e.Error.Message
	if quoted, ok := strings.CutPrefix(text, `rpc_server error: "`); ok {
		text = strings.TrimSuffix(quoted, `"`)
	}
	return &goldentest.CallError{Object: text}
}
