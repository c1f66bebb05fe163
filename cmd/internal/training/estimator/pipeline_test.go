package estimator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/retry"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// grouping is a server that answers updates only in groups, as if each group shared a sync.
type grouping struct {
	size int

	// failure, unless it is nil, returns the error for the update with a number.
	failure func(i int) error

	mu       sync.Mutex
	received []string // the params of all updates
	answers  []func(*rpc.Batch)
}

func (g *grouping) update(_ context.Context, req *rpc.Request, reply *rpc.Reply) {
	g.mu.Lock()
	defer g.mu.Unlock()
	i := len(g.received)
	g.received = append(g.received, string(req.Params))
	g.answers = append(g.answers, func(b *rpc.Batch) {
		if g.failure != nil && g.failure(i) != nil {
			reply.Fail(b, g.failure(i))
			return
		}
		reply.Send(b, mpack.AppendFloat64(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), "id"), float64(i)/1000))
	})

	if len(g.answers) == g.size {
		for _, answer := range g.answers {
			answer(req.Batch)
		}
		g.answers = nil
	}
}

// updates returns the params of all updates so far. The race detector does not see that the answers came after them.
func (g *grouping) updates() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.received)
}

// dial starts the server with a type, and returns its model and a context that ends if a client waits in vain.
func (g *grouping) dial(t *testing.T, typ string) (*Model, context.Context) {
	s := rpc.NewServer(rpc.Options{})
	s.Handle("get_status", func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		out = mpack.AppendMapHeader(mpack.AppendRaw(mpack.AppendMapHeader(out, 1), "server"), 1)
		return mpack.AppendRaw(mpack.AppendRaw(out, "type"), typ), nil
	})
	for _, method := range []string{"add", "set_row", "update_row"} {
		s.HandleAsync(method, g.update)
	}
	l := nettest.Listen(t, 0)
	go s.Serve(l)
	t.Cleanup(s.Close)

	ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
	t.Cleanup(cancel)
	m, err := Dial(ctx, l.Addr().String(), "", retry.Policy{Limit: poll.Limit})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(m.Close)
	return m, ctx
}

func rowName(i int) string { return fmt.Sprintf("row%03d", i) }

func numberedRows(n int) (rows []examples.Example) {
	for i := range n {
		var d datum.Datum
		d.AddNum(rowName(i), 1)
		rows = append(rows, examples.Example{ID: rowName(i), Datum: d.Append(nil)})
	}
	return rows
}

func TestSingleRowsShareTheirSyncs(t *testing.T) {
	rows := numberedRows(300)
	for typ, send := range map[string]func(context.Context, *Model) error{
		examples.NearestNeighbor: func(ctx context.Context, m *Model) error { return m.SetRows(ctx, rows) },
		"anomaly": func(ctx context.Context, m *Model) error {
			answers, err := m.AddAll(ctx, rows)
			if err == nil && (len(answers) != len(rows) || answers[299].Value != 0.299) {
				return fmt.Errorf("the answers are %v", answers)
			}
			return err
		},
		"recommender": func(ctx context.Context, m *Model) error {
			p := m.Pipeline()
			for _, x := range rows {
				if err := p.UpdateRow(ctx, "user", client.Datum{x.ID: 1.0}); err != nil {
					return err
				}
			}
			return p.Wait(ctx)
		},
	} {
		server := &grouping{size: 50}
		m, ctx := server.dial(t, typ)
		if err := send(ctx, m); err != nil || m.sent.learned.Load() != 300 {
			t.Fatalf("%s: %d rows are learned: %v", typ, m.sent.learned.Load(), err)
		}
		for i, params := range server.updates() {
			if !strings.Contains(params, rowName(i)) {
				t.Fatalf("%s: call %d is %q", typ, i, params)
			}
		}
	}
}

func TestPipelineAfterAFailure(t *testing.T) {
	for name, test := range map[string]struct {
		failure   error
		wantError string
		want      []int // the rows that the server gets
	}{
		"a bad row":   {errors.New("bad"), `the row "same": bad`, []int{0, 1}},
		"an overload": {outcome.RequestBusy.With("1 MB"), "", []int{0, 1, 1, 2}},
	} {
		server := &grouping{size: 1, failure: func(i int) error { return map[int]error{1: test.failure}[i] }}
		m, ctx := server.dial(t, examples.NearestNeighbor)
		rows := numberedRows(3)
		rows[1].ID, rows[2].ID = "same", "same"

		message := ""
		if err := m.SetRows(ctx, rows); err != nil {
			message = err.Error()
		}
		isRow := func(params string, i int) bool { return strings.Contains(params, rowName(i)) }
		if message != test.wantError || !slices.EqualFunc(server.updates(), test.want, isRow) {
			t.Errorf("%s: the error is %q after the calls %q, want %q after the rows %v", name, message, server.updates(), test.wantError, test.want)
		}
	}
}
