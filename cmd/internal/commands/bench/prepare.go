package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// examples is how many calls train a model before the measurement.
const examples = 1000

// prepare chooses and encodes the calls. If they may change the model, it also trains the server first.
func (b *bench) prepare(ctx context.Context, client *rpc.Client, server *target) (*workload, error) {
	s := server.service
	b.Type = s.Type
	explicit := b.Write
	b.Write = b.Write || server.empty
	if b.Method != "" {
		m, ok := s.Method(b.Method)
		switch {
		case !ok && s.Suggest(b.Method) == "":
			return nil, fmt.Errorf("%s servers have no method %s", s.Type, b.Method)
		case !ok:
			return nil, fmt.Errorf("%s servers have no method %s; did you mean %s?", s.Type, b.Method, s.Suggest(b.Method))
		case m.Role != service.Read && !b.Write:
			return nil, fmt.Errorf("%s would change the model, which may be in use; add --write if that is all right", b.Method)
		case b.Data != "":
			w, err := readCalls(b.Data, b.Name, m)
			if err != nil {
				return nil, err
			}
			return w, b.probe(ctx, client, w)
		}
	}
	writes, reads := choose(s, b.Method, b.Write)
	all := slices.Concat(writes, reads)
	if len(all) == 0 {
		return nil, fmt.Errorf("arguments for %s cannot be generated; give them with --data", b.Method)
	}
	if b.Batch > 1 && !slices.ContainsFunc(all, func(o operation) bool { return o.bulk }) {
		return nil, errors.New("--batch: these methods take one datum")
	}
	g := newGenerator(b.shape, b.Seed)
	if b.Write {
		if !explicit {
			fmt.Fprintf(b.diag, "The server has no data yet, so this also trains it. To delete that: jubatus call %s %s clear\n",
				shell.Quote(b.Addr), shell.Quote(b.Name))
		}
		if err := b.train(ctx, client, g, s); err != nil {
			return nil, fmt.Errorf("prepare the model: %w", err)
		}
	} else {
		fmt.Fprintln(b.diag, "The model may be in use, so it is only read. --write adds calls that change it.")
		if s.Type == "graph" || s.Type == "stat" {
			return nil, fmt.Errorf("the ids in this %s server are unknown; give calls with --method and --data, or add --write", s.Type)
		}
	}
	for {
		w, err := generate(g, b.Name, distinct, writes, reads, b.ReadShare)
		if err != nil {
			return nil, err
		}
		failed := new(probeError)
		if err := b.probe(ctx, client, w); !errors.As(err, &failed) || len(w.methods) == 1 {
			return w, err
		}
		// Not every configuration supports every method.
		fmt.Fprintf(b.diag, "%s. This method is left out.\n", activity.Visible(failed.Error(), 300))
		unsupported := func(o operation) bool { return o.method == failed.method }
		writes, reads = slices.DeleteFunc(writes, unsupported), slices.DeleteFunc(reads, unsupported)
	}
}

// train fills the server's model, so that the measured queries have data to work with.
func (b *bench) train(ctx context.Context, client *rpc.Client, g *generator, s *service.Service) error {
	if setup := engines[s.Type].setup; setup != nil {
		err := setup(g, func(method string, args ...any) ([]byte, error) {
			return client.CallArgs(ctx, method, append([]any{b.Name}, args...)...)
		})
		if err != nil {
			return err
		}
	}
	writes, _ := choose(s, "", true)
	w, err := generate(g, b.Name, examples, writes, nil, 0)
	if err != nil {
		return err
	}
	for calls := range slices.Chunk(w.calls, 32) { // sending calls in groups is faster
		sent := make([]*rpc.Pending, len(calls))
		for i, c := range calls {
			if sent[i], err = client.Send(w.methods[c.method], c.params); err != nil {
				return err
			}
		}
		for i, call := range sent {
			if _, err := call.Wait(ctx); err != nil {
				return fmt.Errorf("%s: %w", w.methods[calls[i].method], err)
			}
		}
	}
	return nil
}

// probeError is an error that the server returned for a method.
type probeError struct {
	method string
	err    *rpc.RemoteError
}

func (e *probeError) Error() string { return e.method + ": " + e.err.Error() }
func (e *probeError) Unwrap() error { return e.err }

// probe makes one call of each method, so that errors which concern all calls
// are found before the measurement.
func (b *bench) probe(ctx context.Context, client *rpc.Client, w *workload) error {
	for i, method := range w.methods {
		first := slices.IndexFunc(w.calls, func(c encoded) bool { return c.method == i })
		_, err := client.Call(ctx, method, w.calls[first].params)
		if remote, ok := errors.AsType[*rpc.RemoteError](err); ok {
			return &probeError{method, remote}
		} else if err != nil {
			return fmt.Errorf("%s: %w", method, err)
		}
	}
	return nil
}
