// Package nearestneighbor finds the rows nearest to a datum or to another row.
package nearestneighbor

import (
	"cmp"
	"errors"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/exact"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/learner/search/knn"
	"github.com/jubatus/jubatus-go/learner/search/similar"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// NearestNeighbor is the engine of the nearest_neighbor service.
type NearestNeighbor struct{ *vectors.Engine[*model] }

// model consists of the rows and the number of changes by clients since the
// start or the last clear.
type model struct {
	store
	mixable engine.Mixable // the rows' part in MIX
	updates uint64
	cluster bool

	recordsColumns bool // whether a query can be found to share no column with the rows
}

type store interface {
	similar.Rows
	// NearestTo is like Nearest for the stored data of a row.
	NearestTo(row, limit int, dst []topk.Match) []topk.Match
	// Superseded and UseStamps are like the methods of these names in package rowtable.
	Superseded(c *engine.Call, id []byte) bool
	UseStamps(env engine.Env) engine.Mixable
}

// New builds a nearest neighbor engine from its configuration. Errors are those
// of package config.
func New(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	options, cfg, err := fv.ReadOptions(cfg, env.RemoteConfig)
	if err != nil {
		return nil, err
	}
	options.Numbers = fv.Raw
	if method, ok := cfg.Member("method"); ok && exact.IsMethod(method.Str) {
		options.Numbers = fv.Rescaled
		options.Searches = true
	}
	e, err := vectors.Build(cfg, options, env, func(method string, parameter *config.Value, env engine.Env) (*model, error) {
		m, err := newModel(options.Edition, method, parameter, env)
		if err == nil {
			m.mixable = cmp.Or(m.UseStamps(env), engine.Mixable(m.store))
		}
		return m, err
	}, "euclid", "cosine")
	if err != nil {
		return nil, err
	}
	return NearestNeighbor{e}, nil
}

// newModel returns an empty model. Its rows are those of package exact, or of package knn for signature methods.
func newModel(e edition.Edition, method string, parameter *config.Value, env engine.Env) (*model, error) {
	if !exact.IsMethod(method) {
		rows, err := knn.New(method, parameter, ".parameter", env.ID)
		if mistake := (*config.Error)(nil); errors.As(err, &mistake) && mistake.Supported != nil {
			mistake.Supported = append([]string{"euclid", "cosine"}, mistake.Supported...)
		}
		return &model{store: rows, cluster: env.Cluster}, err
	}

	m := &model{store: exact.New(e, method, env), cluster: env.Cluster, recordsColumns: e >= edition.Second}
	if parameter == nil {
		return m, nil
	}
	r := config.Read(parameter, ".parameter")
	if e >= edition.Second {
		r.OptBool("strict") // ignored; stored configurations contain it
	}
	return m, r.Err()
}

// call contains the arguments of a call and reusable memory.
type call struct {
	engine.Current
	id      []byte
	datum   datum.Datum
	vector  fv.Vector
	query   signature.Query
	limit   uint32
	matches []topk.Match
}

// Handlers implements engine.Engine.
func (n NearestNeighbor) Handlers() map[string]engine.Handler {
	distances, similarities := n.nearest(topk.Scale.Distance), n.nearest(topk.Scale.Similarity)
	return map[string]engine.Handler{
		"clear":                   n.Clear,
		"set_row":                 engine.Handle(n.set, readID, n.reader(n.Converter.ConvertUpdate)),
		"clear_row":               n.clearRow(),
		"neighbor_row_from_id":    engine.Handle(n.nearestTo(topk.Scale.Distance), readID, readLimit),
		"neighbor_row_from_datum": engine.Handle(distances, n.reader(n.Converter.Convert), readLimit),
		"similar_row_from_id":     engine.Handle(n.nearestTo(topk.Scale.Similarity), readID, readLimit),
		"similar_row_from_datum":  engine.Handle(similarities, n.reader(n.Converter.Convert), readLimit),
		"get_columns":             engine.Append0(n.Converter.AppendColumns),
		"get_all_rows":            engine.Append0(n.ids),
	}
}

func readID(r *mpack.Reader, c *call) (err error) {
	c.id, err = r.Raw()
	return err
}

func readLimit(r *mpack.Reader, c *call) (err error) {
	c.limit, err = r.Uint32()
	return err
}

// reader returns a function that reads a datum and hashes it.
func (n NearestNeighbor) reader(convert func(*datum.Datum, *fv.Vector) error) func(r *mpack.Reader, c *call) error {
	return func(r *mpack.Reader, c *call) error {
		if err := c.datum.Decode(r); err != nil {
			return err
		}
		c.vector.Call = c.Call
		if err := convert(&c.datum, &c.vector); err != nil {
			return err
		}
		n.Model.Hash(&c.vector, &c.query)
		return nil
	}
}

func (n NearestNeighbor) set(out []byte, c *call) ([]byte, error) {
	if n.Model.cluster && n.Model.Superseded(c.Call, c.id) {
		return out, nil
	}
	if err := n.Model.Set(c.id, &c.query); err != nil {
		return nil, err
	}
	n.Model.updates++
	return mpack.AppendBool(out, true), nil
}

// errKeepsRows is the error of signature methods, whose MIX is the original's and cannot share a removal.
var errKeepsRows = errors.New(`only the methods "euclid" and "cosine" can delete a row`)

// clearRow returns the handler of clear_row.
func (n NearestNeighbor) clearRow() engine.Handler {
	if _, ok := n.Model.store.(*exact.Index); !ok {
		return func(*engine.Call) error { return errKeepsRows }
	}
	return engine.Handle(n.remove, readID)
}

func (n NearestNeighbor) remove(out []byte, c *call) ([]byte, error) {
	if n.Model.cluster && n.Model.Superseded(c.Call, c.id) {
		return out, nil
	}
	return mpack.AppendBool(out, n.Model.Remove(c.id)), nil
}

// score converts the score of a match from its scale.
type score = func(s topk.Scale, score float64) float64

// nearest returns a function that appends [[id, score]…] of the rows nearest to the
// query, the nearest first.
func (n NearestNeighbor) nearest(score score) func(out []byte, c *call) ([]byte, error) {
	return func(out []byte, c *call) ([]byte, error) {
		c.matches = c.matches[:0]
		if !c.vector.Unknown() {
			c.matches = n.Model.Nearest(&c.query, int(c.limit), c.matches)
		}

		expectsRows := c.limit > 0 && n.Model.Len() > 0
		if expectsRows && len(c.matches) == 0 && n.Model.recordsColumns {
			return nil, similar.ErrNoSharedColumn
		}
		return n.append(out, c.matches, score), nil
	}
}

// nearestTo is like nearest for a row. If the row does not exist, the result is empty.
func (n NearestNeighbor) nearestTo(score score) func(out []byte, c *call) ([]byte, error) {
	return func(out []byte, c *call) ([]byte, error) {
		row, ok := n.Model.Find(c.id)
		if !ok {
			return mpack.AppendArrayHeader(out, 0), nil
		}
		c.matches = n.Model.NearestTo(row, int(c.limit), c.matches)
		return n.append(out, c.matches, score), nil
	}
}

func (n NearestNeighbor) append(out []byte, matches []topk.Match, score score) []byte {
	for i, m := range matches {
		matches[i].Score = score(n.Model.Scale(), m.Score)
	}
	return similar.AppendMatches(out, n.Model, matches)
}

func (n NearestNeighbor) ids(out []byte) []byte { return similar.AppendIDs(out, n.Model) }

// Clear implements vectors.Model.
func (m *model) Clear() {
	m.store.Clear()
	m.updates = 0
}

// Status implements vectors.Model.
func (m *model) Status(set func(key, value string)) {
	set("update_row_cnt", strconv.FormatUint(m.updates, 10))
	set("data", strconv.Itoa(m.Len()))
}

// Mixables implements vectors.Model.
func (m *model) Mixables() []engine.Mixable { return []engine.Mixable{m.mixable} }
