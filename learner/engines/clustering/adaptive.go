package clustering

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/engines/clustering/online"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// adaptive is the engine with the method of that name.
type adaptive struct{ *vectors.Engine[*streams] }

func newAdaptive(cfg *config.Value, options fv.Options, env engine.Env) (engine.Engine, error) {
	if options.Edition < edition.Second {
		return nil, config.Invalid(`the method "adaptive" needs "edition": 3`)
	}
	options.Numbers = fv.Rescaled
	e, err := vectors.Build(cfg, options, env, func(_ string, parameter *config.Value, env engine.Env) (*streams, error) {
		c, err := readAdaptive(parameter)
		return newStreams(c, env), err
	}, "adaptive")
	if err != nil {
		return nil, err
	}
	return adaptive{e}, nil
}

func readAdaptive(parameter *config.Value) (c online.Config, err error) {
	if parameter == nil {
		return c, config.Invalid(`the method "adaptive" needs the number of clusters, as in "parameter": {"k": 3}`)
	}
	o := config.Read(parameter, ".parameter")
	k := o.Int64("k")
	slots, ok := o.OptInt64("max_points")
	if !ok {
		slots = 10000
	}
	forget, ok := o.OptBool("forget")
	switch err := o.Err(); {
	case err != nil:
		return c, err
	case k < 1 || k > 1000:
		return c, config.InvalidParameter("1 <= k <= 1000")
	case slots < 10*k || slots > 1000000:
		return c, config.InvalidParameter("10 * k <= max_points <= 1000000")
	}
	return online.Config{K: int(k), Slots: int(slots), Forget: forget || !ok}, nil
}

// Handlers implements engine.Engine.
func (c adaptive) Handlers() map[string]engine.Handler {
	ask := c.Converter.ConvertSorted
	withDatum := func(b []byte, p *online.Point) []byte { return append(b, p.Datum...) }
	withID := func(b []byte, p *online.Point) []byte { return mpack.AppendRaw(b, p.ID) }
	return map[string]engine.Handler{
		"push":                      vectors.LearnAll((*mpack.Reader).Raw, convertPoint(c.Converter), c.collect, c.push),
		"get_columns":               engine.Append0(c.Converter.AppendColumns),
		"get_revision":              engine.Do0(func() (uint64, error) { return c.Model.local.Revision(), nil }),
		"get_core_members":          engine.Append0(c.coreMembers(withDatum)),
		"get_core_members_light":    engine.Append0(c.coreMembers(withID)),
		"get_k_center":              engine.Append0(c.centers),
		"get_nearest_cluster":       vectors.AskOne(ask, c.nearest(appendCluster)),
		"get_nearest_center":        vectors.AskOne(ask, c.nearest(func(b []byte, i int, _ float64) []byte { return c.appendCenter(b, i) })),
		"get_nearest_members":       vectors.AskOne(ask, c.nearest(c.members(withDatum))),
		"get_nearest_members_light": vectors.AskOne(ask, c.nearest(c.members(withID))),
		"clear":                     c.Clear,
	}
}

// Silhouette implements engine.Clusterer.
func (c adaptive) Silhouette() (mean float64, ok bool) {
	if c.Model.local.Len() < 2 {
		return 0, false
	}
	return c.Model.local.Silhouette(), true
}

// arrivals are the points of one call of push.
type arrivals struct {
	points  []*online.Point
	bytes   int
	encoded []byte
}

func (c adaptive) collect(a *arrivals, id []byte, d *datum.Datum, v *fv.Vector) error {
	a.encoded = d.Append(a.encoded[:0])
	n := len(a.encoded)
	a.encoded = online.AppendFeatures(a.encoded, v)
	size := len(id) + len(a.encoded)
	if limit := c.Model.config.MaxBytes(); size > limit {
		return fmt.Errorf("the point %.100q has %d bytes with its features, but max_points allows only %d", id, size, limit)
	}
	if a.bytes += size; a.bytes > maxBatch {
		return errTooLarge
	}
	own := slices.Clone(a.encoded)
	a.points = append(a.points, &online.Point{ID: string(id), Datum: own[:n], Features: own[n:]})
	return nil
}

func (c adaptive) push(a *arrivals) {
	c.Model.add(a.points)
	a.points, a.bytes = nil, 0
}

var (
	errNoPoints = fmt.Errorf("%w yet: push some points first", outcome.NoClusters)
	errNoKey    = fmt.Errorf("%w to the model, so no cluster is nearest; get_k_center shows the known keys", outcome.UnknownKeys)
)

// query is the memory of a query.
type query struct {
	features online.Features
	memory   online.Memory
}

// appendNearest appends what a method returns about the cluster nearest to a datum.
type appendNearest func(b []byte, cluster int, distance float64) []byte

func (c adaptive) nearest(answer appendNearest) func([]byte, *fv.Vector, *query) ([]byte, error) {
	return func(out []byte, v *fv.Vector, q *query) ([]byte, error) {
		if c.Model.local.Len() == 0 {
			return nil, errNoPoints
		}
		q.features = online.AppendFeatures(q.features[:0], v)
		cluster, distance, known := c.Model.local.Nearest(q.features, &q.memory)
		if !known && !v.Zero() {
			return nil, errNoKey
		}
		return answer(out, cluster, distance), nil
	}
}

// appendSampled appends what represents a point in a list of members.
type appendSampled func(b []byte, p *online.Point) []byte

// list appends [[weight, member]…]. All points of the sample have the same weight.
func (member appendSampled) list(b []byte, points []*online.Point) []byte {
	b = mpack.AppendArrayHeader(b, len(points))
	for _, p := range points {
		b = member(mpack.AppendFloat64(mpack.AppendArrayHeader(b, 2), 1), p)
	}
	return b
}

func (c adaptive) members(member appendSampled) appendNearest {
	return func(b []byte, cluster int, _ float64) []byte { return member.list(b, c.Model.local.MembersOf(cluster)) }
}

func (c adaptive) coreMembers(member appendSampled) func(out []byte) ([]byte, error) {
	return func(out []byte) ([]byte, error) {
		if c.Model.local.Len() == 0 {
			return nil, errNoPoints
		}
		out = mpack.AppendArrayHeader(out, c.Model.local.Len())
		for _, points := range c.Model.local.Members() {
			out = member.list(out, points)
		}
		return out, nil
	}
}

func (c adaptive) centers(out []byte) ([]byte, error) {
	if c.Model.local.Len() == 0 {
		return nil, errNoPoints
	}
	out = mpack.AppendArrayHeader(out, c.Model.local.Len())
	for i := range c.Model.local.Len() {
		out = c.appendCenter(out, i)
	}
	return out, nil
}

func (c adaptive) appendCenter(b []byte, cluster int) []byte {
	var r reverted
	texts := c.Model.local.Center(cluster, &r.vector)
	c.Converter.Revert(&r.vector, &r.datum)
	r.datum.Strings = append(r.datum.Strings, texts...)
	return r.datum.Append(b)
}
