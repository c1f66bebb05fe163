package learner

import (
	"context"
	"strings"

	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/internal/wire/optional"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/methods/skew"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file connects a node's calls to its skew.Watcher.

// watchedMethods have data as their first argument that should be like the examples. Searches for similar rows
// are not among them, because they may name only some keys.
var watchedMethods = []string{
	"classify", "estimate", "predict", "calc_score", "choose", "choose_among",
	"get_nearest_cluster", "get_nearest_center", "get_nearest_members", "get_nearest_members_light",
}

var querySkew = metrics.Gauge("jubatus_query_skew",
	"1 for each of up to 32 columns in which the latest queries differ from the examples, by cause: missing, kind, range, zone, unseen or constant.",
	"column", "cause")

// bindSkew creates the watcher if the model records its columns, and lets get_columns report its findings.
func (n *Node) bindSkew() {
	getColumns := n.engine.Handlers()["get_columns"]
	model, ok := skew.NewModel(n.config)
	if getColumns == nil || !ok {
		return
	}

	model.Config = func() *config.Value { return n.stored.Declarations.Present().Value }
	model.Columns = func() ([]byte, error) {
		call := &engine.Call{Context: context.Background()}
		call.Begin(&n.model, service.Analysis)
		defer call.Unlock()
		err := getColumns(call)
		return call.Out, err
	}
	if describer, ok := n.engine.(skew.Describer); ok {
		model.Describe = func(e *skew.Examples) {
			n.model.RLock()
			defer n.model.RUnlock()
			describer.Describe(e)
		}
	}

	n.skew = skew.NewWatcher(model, n.log)
	*n.handlers["get_columns"] = withSkew(*n.handlers["get_columns"], &model, n.skew)
}

// withSkew returns the handler of get_columns that adds remarks on request.
func withSkew(usual rpc.Handler, model *skew.Model, watcher *skew.Watcher) rpc.Handler {
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		list, wanted := optional.WantsSkew(req.Params)
		if !wanted {
			return usual(ctx, req, out)
		}
		result, err := usual(ctx, req, nil)
		if err != nil {
			return nil, err
		}

		var findings []skew.Finding
		if len(list) == 0 {
			watcher.Update()
			findings = watcher.Findings()
		} else if findings, err = model.Compare(list); err != nil {
			return nil, err
		}

		remarks := map[string]string{}
		for _, f := range findings {
			remarks[f.Key] = f.Text
		}
		return optional.AppendWithSkew(out, result, remarks)
	}
}

// recordQueries passes the data of clients' successful queries to the watcher.
func (n *Node) recordQueries() {
	for _, name := range watchedMethods {
		if m, ok := n.service.Method(name); ok && n.skew != nil {
			*n.handlers[name] = recording(*n.handlers[name], m.Args[0].Type.Kind == service.List, n.skew)
		}
	}
}

func recording(usual rpc.Handler, takesList bool, watcher *skew.Watcher) rpc.Handler {
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		out, err := usual(ctx, req, out)
		if err != nil {
			return out, err
		}

		// The handler has accepted the params, so they have no errors.
		args := mpack.NewReader(req.Params)
		_, _ = args.ArrayHeader()
		_, _ = args.Raw()
		queries := 1
		if takesList {
			queries, _ = args.ArrayHeader()
		}
		watcher.Record(args.Rest(), queries)
		return out, nil
	}
}

// watchSkew runs the watcher until stop is called.
func (n *Node) watchSkew() (stop func()) {
	if n.skew == nil {
		return func() {}
	}
	return wait.Go(context.Background(), n.skew.Run)
}

func (n *Node) collectSkew(set metrics.Set) {
	if n.skew == nil {
		return
	}

	// Prometheus rejects a whole scrape for one invalid or repeated label.
	causes := map[string]skew.Cause{}
	for _, f := range n.skew.Findings() {
		causes[strings.ToValidUTF8(f.Key, "?")] = f.Cause
	}
	for column, cause := range causes {
		set(querySkew, 1, column, string(cause))
	}
}
