package recommender

import (
	"errors"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/itemsconfig"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/engines/recommender/timeline"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/search/index/points"
	"github.com/jubatus/jubatus-go/learner/search/similar"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// itemsMethod is the name of the method whose rows are users with their items.
const itemsMethod = "items"

// newItems builds the method "items": the index of "cosine" with a converter of its own.
func newItems(cfg *config.Value, env engine.Env) (*vectors.Engine[*model], error) {
	e, cfg, err := edition.Read(cfg)
	if err != nil {
		return nil, err
	}
	if e < edition.Second {
		return nil, config.Invalid(`the method "items" needs "edition": 3`)
	}
	evaluates, cfg, err := evaluation.Read(cfg)
	if err != nil {
		return nil, err
	}

	o := config.Read(cfg, "")
	o.String("method")
	parameter := o.OptAny("parameter")
	if o.OptAny("converter") != nil || o.OptAny("columns") != nil {
		return nil, config.Invalid(`the method "items" has no converter and no columns: every value of a datum is an item`)
	}
	if err := o.Err(); err != nil {
		return nil, err
	}
	options, parameter, err := itemsconfig.Read(parameter)
	if err != nil {
		return nil, err
	}

	return vectors.WithConverter(&config.Value{Kind: config.Object}, env, func() (*model, error) {
		rows, err := similar.NewEdition(e, "cosine", parameter, ".parameter", env)
		if err != nil {
			return nil, err
		}
		return &model{Index: rows, users: newUsers(rows, options, evaluates, env)}, nil
	})
}

var (
	errNoItems         = errors.New(`only the method "items" recommends items: "jubatus config recommender" prints its configuration`)
	errNoColumns error = outcome.NoItemColumns
)

func (r Recommender) hasItems() bool { return r.converter == items{} }

// users returns the ratings of the method "items".
func (r Recommender) users() matrix {
	if u := r.Model.users; u.timed() {
		return timedMatrix{u.timeline}
	}
	return untimedMatrix{r.Model.users.Points()}
}

// readUser sets the vector of a call to the items of the user with its id, and returns the user's
// row in the matrix, or -1 if there is none.
func (r Recommender) readUser(c *call) int {
	c.vector.Call = c.Call
	row, ok := r.Model.Rows.Find(c.id)
	r.Model.Original(c.id, &c.vector)
	if !ok {
		return -1
	}
	if !r.Model.HasOriginal(c.id) || r.Model.StandsIn(c.id) { // another server owns the row
		points.ReadRow(r.Model.users.Points().Store(), row, &c.vector)
	}

	if u := r.Model.users; u.timed() {
		return u.timeline.User(c.id)
	}
	return row
}

func (r Recommender) recommendToRow(out []byte, c *call) ([]byte, error) {
	if !r.hasItems() {
		return nil, errNoItems
	}
	return r.appendRecommendations(out, c, r.readUser(c)), nil
}

func (r Recommender) recommend(out []byte, c *call) ([]byte, error) {
	if !r.hasItems() {
		return nil, errNoItems
	}
	return r.appendRecommendations(out, c, -1), nil
}

// appendRecommendations appends [[item, score]…] for the vector of a call.
func (r Recommender) appendRecommendations(out []byte, c *call, self int) []byte {
	list := r.recommendations(c, self)
	out = mpack.AppendArrayHeader(out, len(list))
	for _, x := range list {
		out = mpack.AppendRaw(mpack.AppendArrayHeader(out, 2), itemName(x.Item))
		out = mpack.AppendFloat64(out, x.Score)
	}
	return out
}

// leastEvents is the number of updates below which their order is ignored, because so few show no trend.
const leastEvents = 100

// recommendations returns the best items for the vector of a call. self is the user's row, or -1.
func (r Recommender) recommendations(c *call, self int) (list []timeline.Recommendation) {
	u := r.Model.users
	if u.Repeats || u.timed() && u.timeline.Now() >= leastEvents {
		return u.timeline.Recommend(timeline.Query{
			User: string(c.id), Stored: self >= 0, Row: itemsIn(&c.vector),
			Size: c.cut.size, Listed: c.filter.items, Among: c.filter.allows,
		}, &c.prediction)
	}

	c.taste.consult(r.users(), &c.vector, self)
	for _, x := range c.taste.recommend(c.cut.size, c.filter) {
		list = append(list, timeline.Recommendation{Item: r.users().Name(x.item), Score: x.score})
	}
	return list
}

// featureRemover removes a feature from an index and from the original data.
type featureRemover interface {
	RemoveFeature(column points.Store, name string) (found bool, err error)
}

// readItem reads the name of an item as the id of a call. With methods other than "items", it fails before the call is journaled.
func (r Recommender) readItem(args *mpack.Reader, c *call) error {
	if !r.hasItems() {
		return errNoItems
	}
	return readID(args, c)
}

// deleteItem removes the item with the id of a call from all users.
func (r Recommender) deleteItem(out []byte, c *call) ([]byte, error) {
	u := r.Model.users
	name := string(c.id) + itemSuffix
	r.Model.Begin(c.Call)
	found, err := u.originals.RemoveFeature(u.Points().Store(), name)
	return mpack.AppendBool(out, found), err
}

// completeRatings returns the vector of a call with the expected ratings of further items.
func (r Recommender) completeRatings(c *call, self int) *fv.Vector {
	c.taste.consult(r.users(), &c.vector, self)
	c.taste.complete(&c.vector)
	return &c.vector
}

func (r Recommender) getColumns(out []byte) ([]byte, error) {
	if r.hasItems() {
		return nil, errNoColumns
	}
	return r.Converter.AppendColumns(out)
}
