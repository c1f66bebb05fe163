// Package recommender stores rows of data by id and finds similar rows. From similar rows, it
// recommends items and fills in missing values.
package recommender

import (
	"errors"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines/recommender/timeline"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/exact"
	"github.com/jubatus/jubatus-go/learner/search/similar"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Recommender is the engine of the recommender service.
type Recommender struct {
	*vectors.Engine[*model]
	*similar.OwnedRows
	converter converter // the engine's converter, or items
}

// model consists of the rows and the number of changes by clients since the
// start or the last clear.
type model struct {
	*similar.Index
	users             *users // the rows of the method "items"; nil for the others
	updates, removals uint64
}

// New builds a recommender from its configuration. Errors are those of package
// config.
func New(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	var r Recommender
	var err error
	if method, ok := cfg.Member("method"); ok && method.Str == itemsMethod {
		r.Engine, err = newItems(cfg, env)
		r.converter = items{}
	} else if r.Engine, err = newRows(cfg, env); err == nil {
		r.converter = r.Converter
	}
	if err != nil {
		return nil, err
	}
	r.OwnedRows = similar.NewOwnedRows(r.Model.Index, r.Model.Update, r.Model.Remove)
	return r, nil
}

// newRows builds a method whose converter is configured.
func newRows(cfg *config.Value, env engine.Env) (*vectors.Engine[*model], error) {
	options, cfg, err := fv.ReadOptions(cfg, env.RemoteConfig)
	if err != nil {
		return nil, err
	}
	options.Numbers = fv.Raw
	if method, ok := cfg.Member("method"); ok && exact.IsMethod(method.Str) {
		options.Numbers = fv.Rescaled
		options.Searches = true
	}
	return vectors.Build(cfg, options, env, func(method string, parameter *config.Value, env engine.Env) (*model, error) {
		rows, err := similar.NewEdition(options.Edition, method, parameter, ".parameter", env)
		if e := new(config.Error); errors.As(err, &e) && e.What == config.Unsupported(method).What {
			e.Supported = append([]string{itemsMethod}, e.Supported...)
		}
		return &model{Index: rows}, err
	}, "euclid", "cosine")
}

// Coverage returns the number of rows whose original features the engine stores, and the number of all rows.
func (r Recommender) Coverage() (stored, total int) {
	for _, id := range r.Model.OriginalIDs() {
		if _, ok := r.Model.Rows.Find([]byte(id)); ok {
			stored++
		}
	}
	return stored, r.Model.Rows.Len()
}

// call contains the arguments of a call and reusable memory.
type call struct {
	engine.Current
	id            []byte
	datum         datum.Datum
	vector, other fv.Vector
	ratings       []timeline.Rating
	cut           cut
	filter        filter
	search        similar.Search
	taste         taste
	prediction    timeline.Search
}

// Handlers implements engine.Engine.
func (r Recommender) Handlers() map[string]engine.Handler {
	return r.AddHandlers(map[string]engine.Handler{
		"update_row":                       engine.Handle(r.update, readID, r.readUpdate),
		"clear_row":                        engine.Handle(r.clearRow, readID),
		"delete_item":                      engine.Handle(r.deleteItem, r.readItem),
		"clear":                            r.Clear,
		"decode_row":                       engine.Handle(r.decode, readID),
		"complete_row_from_id":             engine.Handle(r.completeRow, readID),
		"complete_row_from_datum":          engine.Handle(r.complete, r.readDatum),
		"recommend_from_id":                engine.Handle(r.recommendToRow, readID, readSize),
		"recommend_from_id_among":          engine.Handle(r.recommendToRow, readID, readSize, readFilter(true)),
		"recommend_from_id_except":         engine.Handle(r.recommendToRow, readID, readSize, readFilter(false)),
		"recommend_from_datum":             engine.Handle(r.recommend, r.readDatum, readSize),
		"recommend_from_datum_among":       engine.Handle(r.recommend, r.readDatum, readSize, readFilter(true)),
		"recommend_from_datum_except":      engine.Handle(r.recommend, r.readDatum, readSize, readFilter(false)),
		"similar_row_from_id":              engine.Handle(r.similarToRow, readID, readSize),
		"similar_row_from_id_and_score":    engine.Handle(r.similarToRow, readID, readScore),
		"similar_row_from_id_and_rate":     engine.Handle(r.similarToRow, readID, readRate),
		"similar_row_from_datum":           engine.Handle(r.similar, r.readDatum, readSize),
		"similar_row_from_datum_and_score": engine.Handle(r.similar, r.readDatum, readScore),
		"similar_row_from_datum_and_rate":  engine.Handle(r.similar, r.readDatum, readRate),
		"get_columns":                      engine.Append0(r.getColumns),
		"get_evaluation":                   engine.Handle(r.getEvaluation),
		"get_all_rows":                     engine.Append0(r.ids),
		"calc_similarity":                  engine.Handle(r.calcSimilarity, r.readDatum, r.readOther),
		"calc_l2norm":                      engine.Handle(r.calcNorm, r.readDatum),
	})
}

func readID(r *mpack.Reader, c *call) (err error) {
	c.id, err = r.Raw()
	return err
}

func (r Recommender) readUpdate(args *mpack.Reader, c *call) error {
	if err := c.datum.Decode(args); err != nil {
		return err
	}
	c.vector.Call = c.Call
	return r.converter.ConvertUpdate(&c.datum, &c.vector)
}

func (r Recommender) readDatum(args *mpack.Reader, c *call) error {
	return r.convert(args, c, &c.vector)
}

func (r Recommender) readOther(args *mpack.Reader, c *call) error {
	return r.convert(args, c, &c.other)
}

func (r Recommender) convert(args *mpack.Reader, c *call, v *fv.Vector) error {
	if err := c.datum.Decode(args); err != nil {
		return err
	}
	v.Call = c.Call
	return r.converter.Convert(&c.datum, v)
}

func (r Recommender) update(out []byte, c *call) ([]byte, error) {
	r.Model.Begin(c.Call)
	var err error
	if r.hasItems() {
		err = r.Model.learn(c)
	} else {
		r.Model.ReplaceWords(c.Call, c.id, &c.vector)
		err = r.Model.Update(c.id, &c.vector)
	}
	if err != nil {
		return nil, err
	}
	r.Model.updates++
	return mpack.AppendBool(out, true), nil
}

func (r Recommender) clearRow(out []byte, c *call) ([]byte, error) {
	r.Model.Begin(c.Call)
	r.Model.MarkRemoved(c.id)
	r.Model.Remove(c.id)
	r.Model.removals++
	return mpack.AppendBool(out, true), nil
}

func (r Recommender) ids(out []byte) []byte { return similar.AppendIDs(out, r.Model.Rows) }

// decode returns the original features of a row as a datum.
func (r Recommender) decode(out []byte, c *call) ([]byte, error) {
	r.Model.Original(c.id, &c.vector)
	return r.revert(out, &c.vector, c), nil
}

func (r Recommender) revert(out []byte, v *fv.Vector, c *call) []byte {
	r.converter.Revert(v, &c.datum)
	return c.datum.Append(out)
}

// complete returns expected ratings, or else the mean of the rows most similar to a datum.
func (r Recommender) complete(out []byte, c *call) ([]byte, error) {
	if r.hasItems() {
		return r.revert(out, r.completeRatings(c, -1), c), nil
	}
	r.Model.Complete(&c.vector, &c.search, &c.other)
	return r.revert(out, &c.other, c), nil
}

func (r Recommender) completeRow(out []byte, c *call) ([]byte, error) {
	if r.hasItems() {
		return r.revert(out, r.completeRatings(c, r.readUser(c)), c), nil
	}
	c.vector.Call = c.Call
	r.Model.Original(c.id, &c.vector)
	return r.complete(out, c)
}

func (r Recommender) similar(out []byte, c *call) ([]byte, error) {
	// An empty query is not an error here: it stands for a new user, and finds typical rows.
	if c.vector.Unknown() && c.vector.Len() > 0 && r.Model.Rows.Len() > 0 {
		return nil, similar.ErrNoSharedColumn
	}
	return r.ranking(out, c, r.Model.Similar(&c.vector, c.cut.limit(r.Model.Rows.Len()), &c.search)), nil
}

func (r Recommender) similarToRow(out []byte, c *call) ([]byte, error) {
	return r.ranking(out, c, r.Model.SimilarTo(c.id, c.cut.limit(r.Model.Rows.Len()), &c.search)), nil
}

// ranking appends [[id, similarity]…], without rows below the minimum
// similarity.
func (r Recommender) ranking(out []byte, c *call, list []topk.Match) []byte {
	list = slices.DeleteFunc(list, func(m topk.Match) bool { return m.Score < c.cut.least })
	return similar.AppendMatches(out, r.Model.Rows, list)
}

// Clear implements vectors.Model.
func (m *model) Clear() {
	m.Index.Clear()
	m.updates, m.removals = 0, 0
}

// Status implements vectors.Model.
func (m *model) Status(set func(key, value string)) {
	set("update_row_cnt", strconv.FormatUint(m.updates, 10))
	set("clear_row_cnt", strconv.FormatUint(m.removals, 10))
	set("num_rows", strconv.Itoa(m.Rows.Len()))
	if m.users != nil && !m.users.timed() {
		set("legacy_model", "true")
	}
	if m.users != nil && m.users.DropsUsers {
		set("dropped_users", strconv.FormatUint(m.users.dropped, 10))
	}
	m.Index.Status(set)
}
