// Package estimator trains and asks a model with examples, whatever its type and wherever it runs.
package estimator

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/retry"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/newmodel"
	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// callTimeout limits the time of each call to a server.
const callTimeout = time.Minute

// limited is a transport whose calls end after callTimeout. It retries the calls that an overloaded server has refused.
type limited struct {
	client.Transport
	patience retry.Policy
}

func (t limited) Call(ctx context.Context, method string, params []byte, repeatable bool) ([]byte, error) {
	overloaded := func(k *outcome.Kind) bool { return k.Retry == outcome.Soon }
	return t.patience.Do(ctx, repeatable, overloaded, func() ([]byte, error) {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		return t.Transport.Call(ctx, method, params, repeatable)
	})
}

// Types are the types of models that can be trained from files.
var Types = []string{"classifier", "regression", "anomaly", "clustering", "recommender", examples.NearestNeighbor}

// Model is a model in this process, on a server, or on the
// servers behind a proxy.
type Model struct {
	*client.Client
	Type    string
	Remote  bool    // whether it is on a server
	name    string  // the model's name in its cluster
	network network // nil unless it is on a server
	factor  factor
	sent    tally
	times   map[string]*time.Location // the zones of the keys in which an anomaly detector looks for gaps; set by Knowledge

	// Local is nil unless the model is in this process.
	Local *learner.Local

	Scoring Scoring
	Top     int       // how many neighbors, or best labels, an Answer has
	Chosen  []string  // the labels whose scores an Answer has, whatever their ranks
	Levels  []float64 // the levels of the quantiles that an Answer has

	servers  int  // how many servers share the calls
	anyOrder bool // whether the model ignores the order of a datum's keys

	// Predicts is whether Prepare works. It does if the model is in this process and has the recommended method from
	// edition 2 on, which evaluates all examples.
	Predicts  bool
	predicted []Answer       // the answers so far, during learnEncoded
	spare     []byte         // memory for the calls of learnEncoded
	released  []engine.Batch // memory for Prepare
}

// Open creates a model in this process. k must describe the configuration.
func Open(typ string, config []byte, k *examples.Knowledge) (*Model, error) {
	return open(embedded.Config{Type: typ, Text: string(config)}, k)
}

func open(options embedded.Config, k *examples.Knowledge) (m *Model, err error) {
	m = &Model{Type: options.Type, anyOrder: ignoresOrder(k), Predicts: k.Recommended && k.Kinds}
	if m.Predicts {
		options.Predicted = func(label string, value float64) {
			if m.predicted != nil {
				m.predicted = append(m.predicted, Answer{Label: label, Value: value})
			}
		}
	}
	if m.Client, err = embedded.Open(options); err == nil {
		m.Local = m.Transport().(*learner.Local)
	}
	return m, err
}

// ignoresOrder reports whether the order of a datum's keys has no effect on a model.
func ignoresOrder(k *examples.Knowledge) bool { return k.Recommended && k.Kinds }

// OpenFile opens a saved model in this process.
func OpenFile(path string) (*Model, error) { return OpenFileAs(path, "") }

// OpenFileAs is like OpenFile with another configuration, unless that is empty. The model must fit it.
func OpenFileAs(path, text string) (*Model, error) {
	system, err := modelfile.Describe(path)
	if err != nil {
		return nil, modelfile.Unusable(path, err)
	}
	if !slices.Contains(Types, system.Type) {
		return nil, fmt.Errorf("%s is a model of type %q; files are for the types %s", path, system.Type, strings.Join(Types, ", "))
	}
	if text != "" {
		text = newmodel.Config(system.Type, text, system.Config)
		if err := checkFit(system, text); err != nil {
			return nil, err
		}
	}

	k, err := examples.Configured(system.Type, []byte(cmp.Or(text, system.Config)))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return open(embedded.Config{Type: system.Type, Text: text, Model: path}, k)
}

// checkFit names what keeps a saved model from taking a configuration.
func checkFit(system modelfile.System, text string) error {
	before, err := config.Parse([]byte(system.Config))
	if err != nil {
		return err
	}
	after, err := config.Parse([]byte(text))
	if err != nil {
		return err
	}
	if keys := durable.Conflicts(system.Type, before, after); len(keys) > 0 {
		return fmt.Errorf("the model does not fit this configuration, which differs in %s", display.Some(keys))
	}
	return nil
}

// Dial connects to a server, or to a proxy with the name of a cluster. patience is the retry policy for an overloaded server.
func Dial(ctx context.Context, addr, name string, patience retry.Policy, options ...client.Option) (*Model, error) {
	transport := client.Dial(addr, options...).Transport().(network)
	m := &Model{Client: client.New(limited{transport, patience}), Remote: true, name: name, network: transport}
	status, err := m.Classifier(name).GetStatus(ctx) // all types have this method
	if outcome.Has(err, outcome.NoServer) {
		err = outcome.NoServer.Mark(fmt.Errorf("%s is a proxy without servers of a cluster named %q; --name sets the name", addr, name))
	}
	m.servers = len(status)
	for _, values := range status {
		m.Type = values["type"]
	}
	if err == nil && !slices.Contains(Types, m.Type) {
		err = fmt.Errorf("%s is a server of type %q; files are for the types %s", addr, m.Type, strings.Join(Types, ", "))
	}
	if err != nil {
		m.Close()
		return nil, err
	}
	return m, nil
}

// columns returns the model's columns, if it knows their kinds. Other models either lack the method, or answer
// that it needs edition 2.
func (m *Model) columns(ctx context.Context) (all []client.Column, known bool, err error) {
	all, err = m.Classifier(m.name).GetColumns(ctx) // the other types have this method, too
	if outcome.LacksColumns(err) {
		return nil, false, nil
	}
	return all, err == nil, err
}

// Skew returns how encoded data differ from the training data, by the keys of the columns.
func (m *Model) Skew(ctx context.Context, data [][]byte) (map[string]string, error) {
	result, err := m.Transport().Call(ctx, "get_columns", optional.SkewOfData(m.name, data), true)
	if err != nil {
		return nil, err
	}
	return optional.ReadSkew(result)
}

// Totals are the sums of a server's evaluation: its examples, the right answers or squared errors, and the absolute errors.
type Totals struct{ Rows, Model, Off float64 }

// Totals returns how good the answers of the server have been.
func (m *Model) Totals(ctx context.Context) (Totals, error) {
	if m.Type == "regression" {
		e, err := m.Regression(m.name).GetEvaluation(ctx)
		n := float64(e.Examples)
		return Totals{n, n * e.Rmse * e.Rmse, n * e.Mae}, err
	}
	e, err := m.Classifier(m.name).GetEvaluation(ctx)
	return Totals{float64(e.Examples), float64(e.Right), 0}, err
}

// Labels returns the labels that a classifier has learned, the most frequent first.
func (m *Model) Labels(ctx context.Context) ([]string, error) {
	if m.Type != "classifier" {
		return nil, nil
	}
	counts, err := m.Classifier(m.name).GetLabels(ctx)
	return slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b)) }), err
}

// Knowledge asks the model what it knows.
func (m *Model) Knowledge(ctx context.Context) (k *examples.Knowledge, err error) {
	text, err := m.Classifier(m.name).GetConfig(ctx) // all types have this method
	if err != nil {
		return nil, err
	}
	if k, err = examples.Configured(m.Type, []byte(text)); err != nil {
		return nil, err
	}
	if k.Columns, k.Kinds, err = m.columns(ctx); err != nil {
		return nil, err
	}
	m.anyOrder = ignoresOrder(k)
	m.times = map[string]*time.Location{}
	for _, c := range k.Columns {
		if c.Kind == cell.Time.String() && k.Gaps {
			m.times[c.Key] = k.Zone(c.Key)
		}
	}
	k.LogOdds = k.LogOdds && k.Kinds
	k.Labels, err = m.Labels(ctx)
	return k, err
}

// isUnknown reports whether a model has refused a datum because it knows none of its keys.
func isUnknown(err error) bool {
	return outcome.Has(err, outcome.UnknownKeys)
}

// Time returns the time that a value of a datum stands for in a column of times.
func Time(value any) (time.Time, bool) { return timeIn(nil, value) }

// timeIn is like Time for a column with a zone, which may be nil.
func timeIn(zone *time.Location, value any) (time.Time, bool) {
	spelling := cell.Spelling{Zone: zone}
	x, number := value.(float64)
	if text, ok := value.(string); ok {
		if x, number = cell.Point.Parse(text); !number {
			return spelling.Time([]byte(text))
		}
	}
	t, ok := spelling.UnixTime(x)
	return t, ok && number
}

// nearestClusters returns the answers of a clustering: the numbers of the nearest clusters. It is
// NaN for a row without a value that the model knows.
func (m *Model) nearestClusters(ctx context.Context, batch []examples.Example) ([]Answer, error) {
	all := make([]Answer, len(batch))
	for i, x := range batch {
		switch nearest, err := m.Clustering(m.name).GetNearestCluster(ctx, x.Data()); {
		case err == nil:
			all[i].Value = float64(nearest.Cluster)
		case isUnknown(err):
			all[i].Value = math.NaN()
		default:
			return nil, err
		}
	}
	return all, nil
}
