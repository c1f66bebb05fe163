package recommender

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/config"
)

// itemsOptions are the parameters that the method "items" has besides those of its index.
type itemsOptions struct {
	repeats    bool // whether a user's own items are recommended, too
	dropsUsers bool // whether the least recently active ones are dropped at the memory limit
}

// readItemsOptions returns the options in a block of parameters, which may be nil, and the block without them.
func readItemsOptions(parameter *config.Value) (options itemsOptions, rest *config.Value, err error) {
	if parameter == nil || parameter.Kind != config.Object {
		return options, parameter, nil
	}

	o := config.Read(parameter, ".parameter")
	options.repeats, _ = o.OptBool("repeats")
	unlearner, _ := o.OptString("unlearner")
	settings := o.OptAny("unlearner_parameter")
	if err := o.Err(); err != nil {
		return options, nil, err
	}

	options.dropsUsers = unlearner == "lru" && hasLargestSize(settings)
	if options.dropsUsers {
		return options, nil, nil
	}
	others := slices.DeleteFunc(slices.Clone(parameter.Members), func(m config.Member) bool { return m.Name == "repeats" })
	return options, &config.Value{Kind: config.Object, Members: others}, nil
}

// hasLargestSize reports whether an unlearner's settings leave memory as the only limit. A key of its own would be
// plainer, but earlier releases refuse unknown keys, and could then neither open the model nor serve it during an upgrade.
func hasLargestSize(settings *config.Value) bool {
	if settings == nil {
		return false
	}
	o := config.Read(settings, "")
	return o.Int64("max_size") == math.MaxInt32 && o.Err() == nil
}
