package knn

import (
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/search/index/rowtable"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
)

// method defines how rows are hashed and compared.
type method uint8

const (
	lsh method = iota
	minhash
	euclid
)

// methods are the methods by their names.
var methods = map[string]method{"lsh": lsh, "minhash": minhash, "euclid_lsh": euclid}

// New returns an empty index. The method "lsh" compares the directions of
// vectors by random projection, "minhash" compares them as weighted sets, and
// "euclid_lsh" estimates their distance from the angle between them and their
// norms. parameter is the method's block in the configuration, and path its
// location for error messages:
//
//	hash_num    bits of a signature, at least 1
//	threads     optional; number of blocks that work is divided into; if negative,
//	            the number of processors
//	cache_size  optional, not for minhash; minimum number of features whose
//	            random directions are cached
//
// owner identifies the rows of this server, so that servers can share them. Errors
// are those of package config.
func New(name string, parameter *config.Value, path, owner string) (*Index, error) {
	m, ok := methods[name]
	if !ok {
		return nil, config.Unsupported(name, slices.Sorted(maps.Keys(methods))...)
	}
	if parameter == nil {
		path = ""
	}
	o := config.Read(parameter, path)
	hash := signature.ReadSettings(o, m != minhash)
	if err := o.Err(); err != nil {
		return nil, err
	}
	if err := hash.Check(); err != nil {
		return nil, err
	}
	x := &Index{method: m, bits: hash.Bits, threads: hash.Threads}
	columns := []rowtable.Column{rowtable.Bits(hash.Bits)}
	if m == euclid {
		columns = append(columns, rowtable.Double())
		x.cosines = signature.NewCosines(hash.Bits)
	}
	if m != minhash {
		x.projector = signature.NewProjector(hash.Bits, hash.Threads, hash.Cache)
	}
	x.Table = rowtable.New(owner, columns...)
	return x, nil
}
