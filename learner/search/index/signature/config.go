package signature

import (
	"runtime"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// Settings are the members of a configuration that control how vectors are
// hashed.
type Settings struct {
	Bits    int // hash_num: bits of a signature, at least 1
	Threads int // threads: optional; see NewProjector; negative means the number of processors
	Cache   int // cache_size: optional; minimum number of features whose deviates are cached
}

// ReadSettings reads the settings from a parameter block, which has a cache_size
// only for projections, not for minhash.
func ReadSettings(o *config.Reader, projected bool) Settings {
	s := Settings{Bits: int(o.Int("hash_num"))}
	threads, _ := o.OptInt("threads")
	s.Threads = int(threads)
	if threads < 0 {
		s.Threads = runtime.NumCPU()
	}
	if projected {
		cache, _ := o.OptInt("cache_size")
		s.Cache = int(cache)
	}
	return s
}

// Check returns an error if a setting is out of range. Errors are those of
// package config.
func (s Settings) Check() error {
	switch {
	case s.Bits < 1:
		return config.InvalidParameter("1 <= hash_num")
	case s.Cache < 0:
		return config.InvalidParameter("0 <= cache_size")
	}
	return nil
}
