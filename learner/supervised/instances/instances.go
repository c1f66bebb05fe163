// Package instances stores vectors under generated ids and finds the nearest
// neighbors of a vector. The nearest neighbor methods of classifier and
// regression use it.
package instances

import (
	"hash/fnv"
	"math"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/inverted"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/learner/search/knn"
	"github.com/jubatus/jubatus-go/learner/search/similar"
)

// Instances is a collection of vectors with ids. Methods that change it need
// exclusive access; the others may be called concurrently.
type Instances struct {
	Rows      similar.Rows        // for reading and mixing
	unlearner unlearner.Unlearner // nil for none
	random    Source
	id        []byte // reusable buffer for Add
}

// Source draws numbers from 0 to n-1.
type Source interface{ Intn(n int) int }

// Search is reusable memory for Nearest and Add. The zero value is ready to
// use. Concurrent calls need different ones.
type Search struct {
	query   signature.Query
	matches []topk.Match
}

// NewCosine returns an empty collection whose distance is 1 minus the cosine of
// the angle between vectors. Vectors without a common feature are not
// neighbors.
func NewCosine(env engine.Env) *Instances {
	return newInstances(inverted.New(inverted.Cosine), nil, env)
}

// NewEuclidean returns an empty collection with the Euclidean distance. All
// vectors are neighbors.
func NewEuclidean(env engine.Env) *Instances {
	return newInstances(inverted.New(inverted.Euclidean).KeepZeros(!env.CompatibilityMode), nil, env)
}

// TableSettings are the settings of a table of signatures.
type TableSettings struct {
	method    string
	parameter *config.Value
	path      string
}

// ReadTable reads the members "method" and "parameter" of a parameter block.
func ReadTable(o *config.Reader) TableSettings {
	return TableSettings{o.String("method"), o.Any("parameter"), o.Path() + ".parameter"}
}

// NewTable returns an empty collection that stores signatures of vectors and
// can be limited by an unlearner. Errors are those of package config.
func NewTable(s TableSettings, u unlearner.Settings, env engine.Env) (*Instances, error) {
	limiter, err := unlearner.New(u, env.Now)
	if err != nil {
		return nil, err
	}
	rows, err := knn.New(s.method, s.parameter, s.path, Owner(env))
	if err != nil {
		return nil, err
	}
	if limiter != nil {
		rows.SetUnlearner(limiter)
	}
	return newInstances(rows, limiter, env), nil
}

// Owner returns the owner of the rows that a server adds. It distinguishes them
// from those of other servers, and is empty if the model is not shared.
func Owner(env engine.Env) string {
	if env.Cluster {
		return env.ID
	}
	return ""
}

func newInstances(rows similar.Rows, u unlearner.Unlearner, env engine.Env) *Instances {
	// Servers that were started at the same time must not generate the same ids.
	h := fnv.New32a()
	h.Write([]byte(env.ID)) // never fails
	x := &Instances{Rows: rows, unlearner: u, random: mt19937.New(uint32(env.Now().UnixMicro()) ^ h.Sum32())}
	x.OnEvict(func([]byte) {})
	return x
}

// DrawFrom sets the source of random numbers for ids. The default is a
// generator seeded with the server's ID and the time.
func (x *Instances) DrawFrom(s Source) { x.random = s }

// Limited reports whether an unlearner limits the number of vectors.
func (x *Instances) Limited() bool { return x.unlearner != nil }

// OnEvict sets a function to call with each id that the unlearner evicts.
func (x *Instances) OnEvict(evicted func(id []byte)) {
	if x.unlearner == nil {
		return
	}
	x.unlearner.OnEvict(func(id string) {
		x.Rows.Remove([]byte(id))
		evicted([]byte(id))
	})
}

// OnMix sets a function to call after a table has received vectors of other
// servers.
func (x *Instances) OnMix(do func()) {
	if t, ok := x.Rows.(*knn.Index); ok {
		t.Changed = do
	}
}

// Add stores a vector and returns its id, the prefix followed by eight random
// characters. The id is valid until the next Add. Add fails if the unlearner
// cannot make room.
func (x *Instances) Add(prefix []byte, v *fv.Vector, s *Search) (id []byte, err error) {
	id = x.newID(prefix)
	for x.Has(id) {
		id = x.newID(prefix)
	}
	if x.unlearner != nil && !x.unlearner.Touch(id) {
		return nil, unlearner.Full("ID", id)
	}
	x.Rows.Hash(v, &s.query)
	if err := x.Rows.Set(id, &s.query); err != nil {
		if x.unlearner != nil {
			x.unlearner.Remove(id)
		}
		return nil, err
	}
	return id, nil
}

// Letters are the characters of generated ids.
const Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

func (x *Instances) newID(prefix []byte) []byte {
	x.id = append(x.id[:0], prefix...)
	for range 8 {
		x.id = append(x.id, Letters[x.random.Intn(len(Letters))])
	}
	return x.id
}

// Has reports whether there is a vector with an id.
func (x *Instances) Has(id []byte) bool {
	_, ok := x.Rows.Find(id)
	return ok
}

// NoLimit is the limit to find all vectors.
const NoLimit = math.MaxInt

// Nearest returns up to limit vectors with their distances, nearest first. The
// result is valid until the next search with s.
func (x *Instances) Nearest(v *fv.Vector, limit int, s *Search) []topk.Match {
	x.Rows.Hash(v, &s.query)
	s.matches = x.Rows.Nearest(&s.query, limit, s.matches)
	scale := x.Rows.Scale()
	for i := range s.matches {
		s.matches[i].Score = scale.Distance(s.matches[i].Score)
	}
	return s.matches
}

// Remove removes a vector.
func (x *Instances) Remove(id []byte) {
	x.Rows.Remove(id)
	if x.unlearner != nil {
		x.unlearner.Remove(id)
	}
}

// Clear removes all vectors.
func (x *Instances) Clear() {
	x.Rows.Clear()
	if x.unlearner != nil {
		x.unlearner.Clear()
	}
}

// Model returns the parts of a model that consists of the vectors and another
// part: [vectors, other], preceded by the unlearner if there is one.
func (x *Instances) Model(other engine.Part) engine.Parts {
	return unlearner.Parts(x.unlearner, x.Rows, other)
}

// State implements engine.Stateful. Only the generator is not part of Model.
func (x *Instances) State(s *engine.State) {
	if r, ok := x.random.(*mt19937.Source); ok {
		s.Random(r)
	}
}
