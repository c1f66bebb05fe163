// Package anomaly detects outliers by their local outlier factor. The method
// lof stores complete rows and is as exact as its search for neighbors;
// light_lof only stores signatures of rows.
package anomaly

import (
	"errors"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/ids"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/outliers"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/inverted"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/learner/search/similar"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The thresholds from which a score counts as an anomaly.
const lofThreshold, tailsThreshold = 2, 3

// Anomaly is the engine of the anomaly service.
type Anomaly struct {
	*vectors.Engine[method]
	peers  engine.Peers // nil if standalone
	log    *slog.Logger
	owners *similar.OwnedRows // nil if the method stores no original features

	latest *outliers.List
	nextID atomic.Uint64 // the id of the next row, if standalone
	calls  sync.Pool     // of *call, for add
}

// withOwners is the engine of a cluster whose method stores original features.
type withOwners struct {
	*Anomaly
	*similar.OwnedRows
}

// method is a method of scoring rows.
type method interface {
	vectors.Model

	// prepare does the work that does not need the model.
	prepare(x *sample)

	// begin is called before a call changes the row with an id, or adds several rows if id is nil.
	// It returns false if the call replays a change that another server has since superseded.
	begin(c *engine.Call, id []byte) bool

	// update merges a vector into a row, overwrite replaces the row with it, and add does either
	// for a new row. They return the row's score.
	update(id []byte, x *sample) (float64, error)
	overwrite(id []byte, x *sample) (float64, error)
	add(id []byte, x *sample) (float64, error)
	// adding returns the name of the service's method that is equivalent to
	// add.
	adding() string
	// addAll adds new rows and returns the indexes of those that were stored,
	// in order.
	addAll(ids [][]byte, list []*sample) ([]int, error)
	// remove removes a row, if there is one.
	remove(id []byte) error

	score(x *sample) (float64, error)
	has(id []byte) bool
	rows() similar.Rows
}

// sample is the feature vector of a datum, with memory for comparing it with
// rows.
type sample struct {
	vector  fv.Vector
	query   signature.Query
	matches []topk.Match
	search  similar.Search
}

// call contains the arguments of a call and reusable memory.
type call struct {
	engine.Current
	id    []byte
	datum datum.Datum
	sample
}

// New builds an anomaly engine from its configuration. Errors are those of
// package config.
func New(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	options, cfg, err := fv.ReadOptions(cfg, env.RemoteConfig)
	if err != nil {
		return nil, err
	}
	options.Numbers = fv.Raw
	o := config.Read(cfg, "")
	name := o.String("method")
	if name == "tails" {
		if err := o.Err(); err != nil {
			return nil, err
		}
		return newTails(options, env), nil
	}
	parameter, converter := o.Any("parameter"), o.Any("converter")
	model := func() (method, error) { return newMethod(name, parameter, env) }
	if err := o.Err(); err != nil {
		return nil, config.OrUnsupported(err, name, model)
	}
	e, err := vectors.WithOptions(converter, options, model)
	if err != nil {
		return nil, err
	}
	e.Converter.Weights().CountOccurrences(env.CompatibilityMode)
	a := &Anomaly{Engine: e, peers: env.Peers, log: env.Log, latest: outliers.New(lofThreshold, env.Now)}
	if l, ok := e.Model.(*fullLOF); ok && env.Peers != nil {
		a.owners = similar.NewOwnedRows(l.index, l.restore, l.discard)
		return withOwners{a, a.owners}, nil
	}
	return a, nil
}

// Handlers implements engine.Engine.
func (a *Anomaly) Handlers() map[string]engine.Handler {
	return a.owners.AddHandlers(map[string]engine.Handler{
		"add":           a.add,
		"add_bulk":      a.addBulk,
		"update":        engine.Handle(a.store(method.update), readID, a.readUpdate),
		"overwrite":     engine.Handle(a.store(method.overwrite), readID, a.readUpdate),
		"clear_row":     engine.Handle(a.clearRow, readID),
		"clear":         a.clear,
		"get_anomalies": a.latest.Handle,
		"get_columns":   engine.Append0(a.Converter.AppendColumns),
		"get_example":   engine.Append0(appendNoExample),
		"calc_score":    engine.Handle(a.score, a.readDatum),
		"explain":       engine.Handle(a.explain, a.readDatum),
		"get_all_rows":  engine.Append0(a.ids),
	})
}

// clear deletes all rows. Their ids are not reused.
func (a *Anomaly) clear(c *engine.Call) error {
	err := a.Clear(c)
	a.latest.Clear()
	return err
}

func readID(r *mpack.Reader, c *call) (err error) {
	c.id, err = r.Raw()
	return err
}

func (a *Anomaly) readUpdate(r *mpack.Reader, c *call) error {
	if err := c.datum.Decode(r); err != nil {
		return err
	}
	return a.learn(c.Call, &c.datum, &c.sample)
}

// learn converts a datum to be stored.
func (a *Anomaly) learn(c *engine.Call, d *datum.Datum, x *sample) error {
	x.vector.Call = c
	if err := a.Converter.ConvertUpdate(d, &x.vector); err != nil {
		return err
	}
	a.Model.prepare(x)
	return nil
}

func (a *Anomaly) readDatum(r *mpack.Reader, c *call) error {
	if err := c.datum.Decode(r); err != nil {
		return err
	}
	c.vector.Call = c.Call
	if err := a.Converter.Convert(&c.datum, &c.vector); err != nil {
		return err
	}
	a.Model.prepare(&c.sample)
	return nil
}

// store stores a datum in the row with an id and returns the score of the row.
func (a *Anomaly) store(how func(m method, id []byte, x *sample) (float64, error)) func(out []byte, c *call) ([]byte, error) {
	return func(out []byte, c *call) ([]byte, error) {
		if !a.begin(c.Call, c.id) {
			return out, nil
		}
		score, err := how(a.Model, c.id, &c.sample)
		if err == nil {
			a.latest.Add(c.Call, c.id, score, &c.datum, nil)
		}
		return mpack.AppendFloat64(out, score), err
	}
}

// score returns the score that a datum would have, without storing it.
func (a *Anomaly) score(out []byte, c *call) ([]byte, error) {
	score, err := a.Model.score(&c.sample)
	return mpack.AppendFloat64(out, score), err
}

// explain appends the score without reasons; only the method tails has reasons.
func (a *Anomaly) explain(out []byte, c *call) ([]byte, error) {
	out, err := a.score(mpack.AppendArrayHeader(out, 2), c)
	return mpack.AppendArrayHeader(out, 0), err
}

func (a *Anomaly) clearRow(out []byte, c *call) ([]byte, error) {
	a.begin(c.Call, c.id)
	err := a.Model.remove(c.id)
	if err == nil {
		a.latest.Remove(c.id)
	}
	return mpack.AppendBool(out, true), err
}

// begin calls method.begin in a cluster. Standalone servers need no timestamps for changes.
func (a *Anomaly) begin(c *engine.Call, id []byte) bool {
	return a.peers == nil || a.Model.begin(c, id)
}

// ids appends the ids of all rows except those whose values are all 0: they do not
// exist in the original, and clients rely on that.
func (a *Anomaly) ids(out []byte) []byte {
	rows := a.Model.rows()
	index, ok := rows.(*inverted.Index)
	if !ok {
		return similar.AppendIDs(out, rows)
	}
	var listed [][]byte
	for row, id := range rows.All {
		if !index.Zero(row) {
			listed = append(listed, id)
		}
	}
	out = mpack.AppendArrayHeader(out, len(listed))
	for _, id := range listed {
		out = mpack.AppendRaw(out, id)
	}
	return out
}

// Unpack implements engine.Engine. Without peers, the next id is the largest
// one in the model + 1.
func (a *Anomaly) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	model, err := a.Engine.Unpack(r, from)
	if err != nil {
		return nil, err
	}
	return func() {
		model()
		a.latest.Clear()
		a.nextID.Store(a.maxID() + 1)
	}, nil
}

// Status implements engine.Engine.
func (a *Anomaly) Status(set func(key, value string)) {
	set("max_id", strconv.FormatUint(a.maxID(), 10))
	a.Engine.Status(set)
}

// maxID returns the largest numeric id, or 0 if there is none.
func (a *Anomaly) maxID() uint64 {
	largest := uint64(0)
	for _, id := range a.Model.rows().All {
		if n, ok := ids.Number(id); ok {
			largest = max(largest, n)
		}
	}
	return largest
}

// unsupported returns the error for a call that the method does not support.
func unsupported(what string) error { return errors.New("unsupported method (" + what + ")") }

// State implements engine.Stateful: the rows with the largest ids may have been removed.
func (a *Anomaly) State(s *engine.State) {
	a.Engine.State(s)
	next := a.nextID.Load()
	s.Uint64(&next)
	if s.Reading() {
		a.nextID.Store(next)
	}
}
