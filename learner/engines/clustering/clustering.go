// Package clustering finds groups of similar data. The method adaptive is k-means on a
// bounded sample. The original's methods are k-means, a mixture of normal distributions,
// and density (DBSCAN); they store all data, or a smaller weighted set that represents them.
package clustering

import (
	"errors"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/engines/clustering/sparse"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Clustering is the engine of the clustering service with the original's methods.
type Clustering struct{ *vectors.Engine[*model] }

// KeepsOwn implements engine.Keeper.
func (Clustering) KeepsOwn() {}

// LearnFor implements engine.Deputy.
func (c Clustering) LearnFor(server string) {
	c.Model.lender = ""
	if server != "" {
		c.Model.lender = idPrefix + server
	}
}

// New builds a clustering from its configuration. Errors are those of package
// config.
func New(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	options, cfg, err := fv.ReadOptions(cfg, env.RemoteConfig)
	if err != nil {
		return nil, err
	}
	if method, ok := cfg.Member("method"); ok && method.Str == "adaptive" {
		return newAdaptive(cfg, options, env)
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
	if err := o.Err(); err != nil && options.Edition >= edition.Second {
		return nil, config.OrUnsupported(err, name, func() (method, error) { return newMethod(name, parameter, distance, false) })
	} else if err != nil {
		return nil, err
	}
	e, err := vectors.WithOptions(converter, options, func() (*model, error) {
		x, err := newMethod(name, parameter, distance, env.CompatibilityMode)
		if err != nil {
			return nil, err
		}
		s, err := newStorage(compressor, name, compressorParameter)
		if err != nil {
			return nil, err
		}
		m := newModel(env, s, x)
		m.plainErrors = options.Edition >= edition.Second
		return m, nil
	})
	if err != nil {
		return nil, err
	}
	e.Converter.Weights().CountOccurrences(env.CompatibilityMode)
	return Clustering{e}, nil
}

// Handlers implements engine.Engine.
func (c Clustering) Handlers() map[string]engine.Handler {
	ask := c.Converter.ConvertSorted
	return map[string]engine.Handler{
		"push":                      vectors.LearnAll((*mpack.Reader).Raw, convertPoint(c.Converter), (*batch).add, c.push),
		"get_columns":               engine.Append0(c.Converter.AppendColumns),
		"get_revision":              engine.Do0(c.revision),
		"get_core_members":          engine.Append0(c.coreMembers(appendDatum)),
		"get_core_members_light":    engine.Append0(c.coreMembers(appendID)),
		"get_k_center":              engine.Append0(c.centers),
		"get_nearest_cluster":       vectors.AskOne(ask, c.nearestCluster),
		"get_nearest_center":        vectors.AskOne(ask, c.nearestCenter),
		"get_nearest_members":       vectors.AskOne(ask, c.nearestMembers(appendDatum)),
		"get_nearest_members_light": vectors.AskOne(ask, c.nearestMembers(appendID)),
		"clear":                     c.Clear,
	}
}

// convertPoint returns the function that converts the data of push.
func convertPoint(c *fv.Converter) func(d *datum.Datum, v *fv.Vector) error {
	return func(d *datum.Datum, v *fv.Vector) error {
		// All numbers are stored, including those that have no rule.
		for _, n := range d.Nums {
			if n.Value-n.Value != 0 {
				return finite.Check("the number "+strconv.Quote(string(n.Key)), n.Value)
			}
		}
		return c.ConvertUpdateSorted(d, v)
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
			return nil, c.Model.failure(err)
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
			return nil, c.Model.failure(err)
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
		return nil, c.Model.failure(err)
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
		return nil, c.Model.failure(err)
	}
	return c.appendCenter(out, centers.Center(centers.Nearest(v)), r), nil
}

func (c Clustering) nearestCluster(out []byte, v *fv.Vector, _ *struct{}) ([]byte, error) {
	centers, err := c.Model.method.centers("get_nearest_cluster")
	if err != nil {
		return nil, c.Model.explain(err)
	}
	i := centers.Nearest(v)
	return appendCluster(out, i, distance(v, centers.Center(i), c.Model.keys, c.Model.method.(centered).metric)), nil
}

// distance returns the distance between a vector and a center, whose features may be in any order.
func distance(v *fv.Vector, center sparse.Vector, k *sparse.Keys, metric sparse.Metric) float64 {
	places := make(map[string]int, len(center.Keys))
	for i, key := range center.Keys {
		places[k.Name(key)] = i
	}
	a, b := sparse.Row{Values: make([]float64, len(center.Keys))}, sparse.Row{Values: slices.Clone(center.Values)}
	for i := range v.Len() {
		if at, ok := places[string(v.Key(i))]; ok {
			a.Values[at] = v.Value(i)
		} else {
			a.Values, b.Values = append(a.Values, v.Value(i)), append(b.Values, 0)
		}
	}
	for i := range a.Values {
		a.Places = append(a.Places, uint32(i))
	}
	b.Places = a.Places
	return metric.Distance(metric.Normed(a), metric.Normed(b))
}

// appendCluster appends the result of get_nearest_cluster.
func appendCluster(b []byte, cluster int, distance float64) []byte {
	return mpack.AppendFloat64(mpack.AppendUint(mpack.AppendArrayHeader(b, 2), uint64(cluster)), distance)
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
