// Package itemsconfig reads the options of the recommender "items". A stored model is compatible with any of their values.
package itemsconfig

import (
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// MemorySize is the max_size of the unlearner "lru" that makes memory the limit. A key of its own would be plainer, but
// releases before 1.6.0 refuse unknown keys, and could then neither open the model nor serve it during an upgrade. It is
// neither round nor the largest size, because existing configurations have those to mean "unlimited".
const MemorySize = 2123456789

// Options are the parameters that the method has besides those of its index.
type Options struct {
	Repeats    bool // whether a user's own items are recommended, too
	Timeline   bool // whether a model from before release 1.6.0 gets a timeline
	DropsUsers bool // whether the least recently active users are dropped at the memory limit
}

// Read returns the options in a block of parameters, which may be nil, and the block without them.
func Read(parameter *config.Value) (options Options, rest *config.Value, err error) {
	if parameter == nil || parameter.Kind != config.Object {
		return options, parameter, nil
	}

	o := config.Read(parameter, ".parameter")
	options.Repeats, _ = o.OptBool("repeats")
	options.Timeline, _ = o.OptBool("timeline")
	unlearner, _ := o.OptString("unlearner")
	settings := o.OptAny("unlearner_parameter")
	if err := o.Err(); err != nil {
		return options, nil, err
	}

	options.DropsUsers = unlearner == "lru" && hasMemorySize(settings)
	if options.DropsUsers {
		return options, nil, nil
	}
	return options, parameter.Without("repeats").Without("timeline"), nil
}

// hasMemorySize reports whether an unlearner's settings have MemorySize and nothing else.
func hasMemorySize(settings *config.Value) bool {
	if settings == nil {
		return false
	}
	o := config.Read(settings, "")
	return o.Int64("max_size") == MemorySize && o.Err() == nil
}

// split returns the options of a configuration, and the configuration without them. Invalid configurations and those of
// other methods are returned unchanged.
func split(cfg *config.Value) (Options, *config.Value) {
	method, _ := cfg.Member("method")
	parameter, _ := cfg.Member("parameter")
	if method == nil || method.Str != "items" || parameter == nil {
		return Options{}, cfg
	}
	options, others, err := Read(parameter)
	if err != nil {
		return Options{}, cfg
	}

	rest := cfg.Without("parameter")
	if others != nil && len(others.Members) > 0 {
		rest.Members = append(rest.Members, config.Member{Name: "parameter", Value: others})
	}
	return options, rest
}

// Without returns any configuration without the options. It does not change cfg.
func Without(cfg *config.Value) *config.Value {
	_, rest := split(cfg)
	return rest
}

// Agree reports whether any two configurations differ at most in dropping users, as do those that "jubatus config
// recommender" prints before and since release 1.6.0. A server with one in its file can join a cluster with the other.
func Agree(a, b *config.Value) bool {
	first, a := split(a)
	second, b := split(b)
	first.DropsUsers = second.DropsUsers
	return first == second && config.Equal(a, b)
}
