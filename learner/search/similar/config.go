package similar

import (
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/search/exact"
	"github.com/jubatus/jubatus-go/learner/search/index/bitindex"
	"github.com/jubatus/jubatus-go/learner/search/index/inverted"
	"github.com/jubatus/jubatus-go/learner/search/index/lshindex"
	"github.com/jubatus/jubatus-go/learner/search/index/points"
	"github.com/jubatus/jubatus-go/learner/search/index/rowstore"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/learner/search/knn"
)

// New returns an empty index of edition 1. parameter is the method's block
// in the configuration, and path its location for error messages. Besides an
// unlearner, the parameters are
//
//	euclid, cosine                nothing; the block may be missing
//	inverted_index                nothing; the block may be missing
//	inverted_index_euclid         ignore_orthogonal, optional; as above
//	minhash                       hash_num
//	lsh                           hash_num; optional threads, cache_size
//	euclid_lsh                    as lsh, and table_num, bin_width, probe_num, seed
//	nearest_neighbor_recommender  method and parameter, as knn.New
//
// Errors are those of package config.
func New(name string, parameter *config.Value, path string, env engine.Env) (*Index, error) {
	return NewEdition(edition.First, name, parameter, path, env)
}

// NewEdition is like New for any edition.
func NewEdition(e edition.Edition, name string, parameter *config.Value, path string, env engine.Env) (*Index, error) {
	readers := readersOf(e)
	read, ok := readers[name]
	if !ok {
		return nil, config.Unsupported(name, slices.Sorted(maps.Keys(readers))...)
	}
	if parameter == nil {
		path = ""
		if name == "inverted_index" || name == "inverted_index_euclid" || exact.IsMethod(name) {
			parameter = &config.Value{Kind: config.Object}
		}
	}
	o := config.Read(parameter, path)
	build := read(o, env)
	settings := unlearner.Read(o)
	if err := o.Err(); err != nil {
		return nil, err
	}
	if settings.ParameterOnly() && name != "nearest_neighbor_recommender" {
		return nil, config.Invalid("unlearner_parameter is set but unlearner is not found")
	}
	x := &Index{originals: rowstore.New(), env: env, keys: engine.PresentKeys(env.Peers)}
	if env.Peers != nil {
		x.stamps = x.newCorrector()
	}
	if e > edition.First {
		x.optional = points.Standardized
	}
	var err error
	if x.unlearner, err = unlearner.NewForRows(settings, env.Now); err != nil {
		return nil, err
	}
	if err := build(x); err != nil {
		return nil, err
	}
	if x.unlearner != nil {
		x.Rows.SetUnlearner(x.unlearner)
		x.unlearner.OnEvict(func(id string) { x.drop([]byte(id)) })
	}
	x.Parts = unlearner.Parts(x.unlearner, originalsPart{x.originals, env, x.Rows, &x.keys}, x.Rows)
	return x, nil
}

// reader reads the parameters of a method. The returned function checks them and creates the
// index's rows. It is called after the whole block has been read.
type reader = func(o *config.Reader, env engine.Env) (build func(x *Index) error)

// readersOf returns the readers of an edition by method.
func readersOf(e edition.Edition) map[string]reader {
	return map[string]reader{
		"euclid":                       readExact(e, "euclid"),
		"cosine":                       readExact(e, "cosine"),
		"inverted_index":               readInverted,
		"inverted_index_euclid":        readInvertedEuclid,
		"minhash":                      readMinHash,
		"lsh":                          readLSH,
		"euclid_lsh":                   readEuclidLSH,
		"nearest_neighbor_recommender": readNearestNeighbor,
	}
}

func readExact(e edition.Edition, name string) reader {
	return func(_ *config.Reader, env engine.Env) func(x *Index) error {
		return func(x *Index) error {
			rows := exact.New(e, name, env)
			rows.OnRemove(func(id []byte) {
				if !x.setAgain(id) && !x.guards(id) {
					x.originals.Remove(id)
				}
				if x.unlearner != nil {
					x.unlearner.Remove(id)
				}
			})
			x.Rows, x.nearestTo = rows, rows.NearestTo
			if e > edition.First {
				x.values = rows.Points
			}
			return nil
		}
	}
}

func readInverted(*config.Reader, engine.Env) func(x *Index) error {
	return func(x *Index) error {
		x.Rows, x.merges = inverted.New(inverted.Cosine), true
		return nil
	}
}

func readInvertedEuclid(o *config.Reader, env engine.Env) func(x *Index) error {
	metric := inverted.Euclidean
	if only, _ := o.OptBool("ignore_orthogonal"); only {
		metric = inverted.EuclideanInCommon
	}
	return func(x *Index) error {
		x.Rows, x.merges = inverted.New(metric).KeepZeros(!env.CompatibilityMode), true
		return nil
	}
}

func readMinHash(o *config.Reader, _ engine.Env) func(x *Index) error {
	s := signature.Settings{Bits: int(o.Int("hash_num"))}
	return func(x *Index) error {
		if err := s.Check(); err != nil {
			return err
		}
		x.setSignatures(s.Bits, func(v *fv.Vector, dst []uint64) []uint64 {
			return signature.MinHash(v, s.Bits, signature.Double, dst)
		})
		return nil
	}
}

func readLSH(o *config.Reader, _ engine.Env) func(x *Index) error {
	s := signature.ReadSettings(o, true)
	return func(x *Index) error {
		if err := s.Check(); err != nil {
			return err
		}
		x.setSignatures(s.Bits, signature.NewProjector(s.Bits, s.Threads, s.Cache).LSH)
		return nil
	}
}

func (x *Index) setSignatures(bits int, hash func(v *fv.Vector, dst []uint64) []uint64) {
	rows := bitindex.New(bits, hash)
	x.Rows, x.nearestTo = rows, rows.NearestTo
}

// maxHashes is the largest number of hash functions of all tables. Each row has
// one bit per function.
const maxHashes = 1 << 24

func readEuclidLSH(o *config.Reader, _ engine.Env) func(x *Index) error {
	s := signature.ReadSettings(o, true)
	tables, width := o.Int("table_num"), float32(o.Float("bin_width"))
	probes, seed := o.Int("probe_num"), o.Int("seed")
	return func(x *Index) error {
		switch {
		case tables < 1:
			return config.InvalidParameter("1 <= table_num")
		case !(width > 0):
			return config.InvalidParameter("0.0 < bin_width")
		case probes < 0:
			return config.InvalidParameter("0 <= probe_num")
		case seed < 0:
			return config.InvalidParameter("0 <= seed")
		}
		if err := s.Check(); err != nil {
			return err
		}
		if int64(s.Bits)*int64(tables) > maxHashes {
			return config.RuntimeError("hash_num * table_num is too large")
		}
		rows := lshindex.New(lshindex.Options{
			Hashes: s.Bits, Tables: int(tables), Width: width, Probes: int(probes), Seed: uint32(seed),
			Threads: s.Threads, Cache: s.Cache,
		})
		x.Rows, x.nearestTo = rows, rows.NearestTo
		return nil
	}
}

func readNearestNeighbor(o *config.Reader, env engine.Env) func(x *Index) error {
	name, parameter, path := o.String("method"), o.Any("parameter"), o.Path()+".parameter"
	return func(x *Index) error {
		rows, err := knn.New(name, parameter, path, env.ID)
		if err != nil {
			return err
		}
		x.Rows, x.touchFirst = rows, true
		return nil
	}
}
