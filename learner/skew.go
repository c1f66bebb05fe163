package learner

import (
	"context"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/skew"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// This file connects a server's calls to its skew.Watcher.

// watchedMethods are the query methods whose data are compared with the training examples to detect skew. Searches for
// similar rows are left out, because their data may contain only some of the keys.
var watchedMethods = []string{
	"classify", "estimate", "estimate_quantiles", "predict", "calc_score", "choose", "choose_among",
	"get_nearest_cluster", "get_nearest_center", "get_nearest_members", "get_nearest_members_light",
}

var querySkew = metrics.Gauge("jubatus_query_skew",
	"1 for each of up to 32 columns in which the latest queries differ from the examples, by cause: missing, kind, range, zone, unseen or constant.",
	"column", "cause")

// skewWatcher compares the queries of clients with the examples of the model. A nil *skewWatcher does nothing.
type skewWatcher struct {
	model   skew.Model
	watcher *skew.Watcher
}

// newSkewWatcher returns the watcher for the server's engine, or nil if the model records no columns.
func (s *Server) newSkewWatcher() *skewWatcher {
	getColumns := s.model.engine.Handlers()["get_columns"]
	model, ok := skew.NewModel(s.model.config)
	if getColumns == nil || !ok {
		return nil
	}

	model.Config = func() *config.Value { return s.model.storedEngine.Declarations.Present().Value }
	model.Columns = func() ([]byte, error) {
		call := &engine.Call{Context: context.Background()}
		call.Begin(&s.model.RWMutex, service.Analysis)
		defer call.Unlock()
		err := getColumns(call)
		return call.Out, err
	}
	if describer, ok := s.model.engine.(engine.Describer); ok {
		model.Describe = func(e *engine.ColumnSummary) {
			s.model.RLock()
			defer s.model.RUnlock()
			describer.Describe(e)
		}
	}

	return &skewWatcher{model: model, watcher: skew.NewWatcher(model, s.log)}
}

// wrapGetColumnsWithSkew is the layer for get_columns. If the caller asks for it, the layer adds to the result how
// the queries differ from the training examples in each column.
func (w *skewWatcher) wrapGetColumnsWithSkew(_ *service.Method, usual rpc.Handler) rpc.Handler {
	if w == nil {
		return usual
	}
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
			w.watcher.Update()
			findings = w.watcher.Findings()
		} else if findings, err = w.model.Compare(list); err != nil {
			return nil, err
		}

		remarks := map[string]string{}
		for _, f := range findings {
			remarks[f.Key] = f.Text
		}
		return optional.AppendWithSkew(out, result, remarks)
	}
}

// recordQueries is the layer that passes the data of successful queries to the watcher.
func (w *skewWatcher) recordQueries(m *service.Method, usual rpc.Handler) rpc.Handler {
	if w == nil || !slices.Contains(watchedMethods, m.Name) {
		return usual
	}

	watcher := w.watcher
	takesList := m.Args[0].Type.Kind == service.List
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

// start runs the watcher until stop is called.
func (w *skewWatcher) start() (stop func()) {
	if w == nil {
		return func() {}
	}
	return wait.Go(context.Background(), w.watcher.Run)
}

// collectMetrics reports, as metrics, the columns in which queries differ from the examples.
func (w *skewWatcher) collectMetrics(set metrics.Set) {
	if w == nil {
		return
	}

	// Make the column names valid UTF-8 and unique, because Prometheus rejects a whole scrape if a single label is
	// invalid or repeated.
	causes := map[string]skew.Cause{}
	for _, f := range w.watcher.Findings() {
		causes[strings.ToValidUTF8(f.Key, "?")] = f.Cause
	}
	for column, cause := range causes {
		set(querySkew, 1, column, string(cause))
	}
}
