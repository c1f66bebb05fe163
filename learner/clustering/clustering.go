// Package clustering finds groups of similar data: by k-means, by a mixture of
// normal distributions, or by density (DBSCAN). It stores all data, or a
// smaller weighted set that represents them.
package clustering

import (
	"errors"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/clustering/sparse"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/finite"
	"github.com/jubatus/jubatus-go/learner/fv"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Clustering is the engine of the clustering service.
type Clustering struct{ *vectors.Engine[*model] }

// KeepsOwn implements engine.Keeper.
func (Clustering) KeepsOwn() {}

// New builds a clustering from its configuration. Errors are those of package
// config.
func New(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	options, cfg, err := fv.ReadOptions(cfg, env.RemoteConfig)
	if err != nil {
		return nil, err
	}
	options.Numbers = fv.Raw
	o := config.Read(cfg, "")
	name, parameter := o.String("method"), o.OptAny("parameter")
	compressor, compressorParameter := o.String("compressor_method"), o.OptAny("compressor_parameter")
	distance, ok := o.OptString("distance")
	if !ok {
		distance = "euclidean"
	}
	converter := o.Any("converter")
	if err := o.Err(); err != nil {
		return nil, err
	}
	e, err := vectors.WithOptions(converter, options, func() (*model, error) {
		x, err := newMethod(name, parameter, distance, env.Foreign)
		if err != nil {
			return nil, err
		}
		s, err := newStorage(compressor, name, compressorParameter)
		if err != nil {
			return nil, err
		}
		return newModel(env, s, x), nil
	})
	if err != nil {
		return nil, err
	}
	e.Converter.Weights().CountOccurrences(env.Foreign)
	return Clustering{e}, nil
}

// Handlers implements engine.Engine.
func (c Clustering) Handlers() map[string]engine.Handler {
	ask := c.Converter.ConvertSorted
	learn := func(d *datum.Datum, v *fv.Vector) error {
		// All numbers are stored, including those that have no rule.
		for _, n := range d.Nums {
			if n.Value-n.Value != 0 {
				return finite.Check("the number "+strconv.Quote(string(n.Key)), n.Value)
			}
		}
		return c.Converter.ConvertUpdateSorted(d, v)
	}
	return map[string]engine.Handler{
		"push":                      vectors.LearnAll((*mpack.Reader).Raw, learn, (*batch).add, c.push),
		"get_columns":               engine.Append0(c.Converter.AppendColumns),
		"get_revision":              engine.Do0(c.revision),
		"get_core_members":          engine.Append0(c.coreMembers(appendDatum)),
		"get_core_members_light":    engine.Append0(c.coreMembers(appendID)),
		"get_k_center":              engine.Append0(c.centers),
		"get_nearest_center":        vectors.AskOne(ask, c.nearestCenter),
		"get_nearest_members":       vectors.AskOne(ask, c.nearestMembers(appendDatum)),
		"get_nearest_members_light": vectors.AskOne(ask, c.nearestMembers(appendID)),
		"clear":                     c.Clear,
	}
}

// batch is the points of one call of push, whose features are not interned yet.
type batch struct {
	points  []*point
	vectors sparse.Batch
	encoded []byte
}

// maxBatch limits the memory for the features of one call, in bytes.
const maxBatch = 1 << 30

var errTooLarge = errors.New("too many features in one call")

func (b *batch) add(id []byte, d *datum.Datum, v *fv.Vector) error {
	b.vectors.Add(v)
	if b.vectors.Size() > maxBatch {
		return errTooLarge
	}
	b.encoded = d.Append(b.encoded[:0])
	b.points = append(b.points, &point{id: string(id), weight: 1, datum: slices.Clone(b.encoded)})
	return nil
}

// push adds the points of a batch and empties it.
func (c Clustering) push(b *batch) {
	for i, p := range b.points {
		p.vector = c.Model.keys.Intern(&b.vectors, i)
		c.Model.add(p)
	}
	clear(b.points)
	b.points = b.points[:0]
	b.vectors.Reset()
}

func (c Clustering) revision() (uint64, error) { return c.Model.revision, nil }

// appendMember appends the representation of a point after its weight.
type appendMember func(b []byte, p *point) []byte

func appendDatum(b []byte, p *point) []byte { return append(b, p.datum...) }
func appendID(b []byte, p *point) []byte    { return mpack.AppendRaw(b, p.id) }

// appendMembers appends [[weight, member]…].
func appendMembers(b []byte, points []*point, member appendMember) []byte {
	b = mpack.AppendArrayHeader(b, len(points))
	for _, p := range points {
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendFloat64(b, p.weight)
		b = member(b, p)
	}
	return b
}

func (c Clustering) coreMembers(member appendMember) func(out []byte) ([]byte, error) {
	return func(out []byte) ([]byte, error) {
		clusters, err := c.Model.method.members(c.Model)
		if err != nil {
			return nil, err
		}
		out = mpack.AppendArrayHeader(out, len(clusters))
		for _, points := range clusters {
			out = appendMembers(out, points, member)
		}
		return out, nil
	}
}

func (c Clustering) nearestMembers(member appendMember) func([]byte, *fv.Vector, *struct{}) ([]byte, error) {
	return func(out []byte, v *fv.Vector, _ *struct{}) ([]byte, error) {
		centers, err := c.Model.method.centers("get_nearest_center_index")
		if err != nil {
			return nil, err
		}
		clusters, err := c.Model.method.members(c.Model)
		if err != nil {
			return nil, err
		}
		return appendMembers(out, clusters[centers.Nearest(v)], member), nil
	}
}

// reverted is memory for converting centers to data.
type reverted struct {
	vector fv.Vector
	datum  datum.Datum
}

func (c Clustering) centers(out []byte) ([]byte, error) {
	centers, err := c.Model.method.centers("get_k_center")
	if err != nil {
		return nil, err
	}
	out = mpack.AppendArrayHeader(out, centers.Len())
	var r reverted
	for i := range centers.Len() {
		out = c.appendCenter(out, centers.Center(i), &r)
	}
	return out, nil
}

func (c Clustering) nearestCenter(out []byte, v *fv.Vector, r *reverted) ([]byte, error) {
	centers, err := c.Model.method.centers("get_nearest_center")
	if err != nil {
		return nil, err
	}
	return c.appendCenter(out, centers.Center(centers.Nearest(v)), r), nil
}

// appendCenter appends a center as a datum with those features that can be
// converted back.
func (c Clustering) appendCenter(b []byte, v sparse.Vector, r *reverted) []byte {
	r.vector.Reset()
	for i, key := range v.Keys {
		r.vector.AppendString(c.Model.keys.Name(key), v.Values[i])
	}
	c.Converter.Revert(&r.vector, &r.datum)
	return r.datum.Append(b)
}

// Status implements engine.Engine. Like the original, it does not report the
// converter's weights.
func (c Clustering) Status(set func(key, value string)) { c.Converter.ColumnsStatus(set) }
