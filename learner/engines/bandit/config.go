package bandit

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// options is a parsed configuration.
type options struct {
	method           *method
	parameter        float64 // the method's parameter, if it has one
	assumeUnrewarded bool    // an arm is tried when it is chosen, not when it is rewarded
	seed             uint32  // defaults to the current time
}

func readOptions(cfg *config.Value, now func() time.Time) (options, error) {
	r := config.Read(cfg, "")
	name, parameter := r.String("method"), r.OptAny("parameter")
	if err := r.Err(); err != nil {
		return options{}, err
	}
	m, ok := methods[name]
	if !ok {
		return options{}, config.Unsupported("bandit("+name+")", append([]string{adaptiveMethod}, slices.Sorted(maps.Keys(methods))...)...)
	}
	if parameter == nil {
		return options{}, config.MissingParameter()
	}
	r = config.Read(parameter, ".parameter")
	o := options{method: m, assumeUnrewarded: r.Bool("assume_unrewarded")}
	if m.parameter != "" {
		o.parameter = r.Float(m.parameter)
	}
	var err error
	if o.seed, err = readSeed(r, !m.unseeded, now); err != nil {
		return options{}, err
	}
	if m.valid != nil && !m.valid(o.parameter) {
		return options{}, config.InvalidParameter(m.condition)
	}
	return o, nil
}

// readSeed reads the last parameter of a block, if the method has it. The seed defaults to the current time.
func readSeed(r *config.Reader, seeded bool, now func() time.Time) (uint32, error) {
	seed := int64(uint32(now().UnixMicro()))
	if seeded {
		if given, ok := r.OptInt64("seed"); ok {
			seed = given
		}
	}
	if err := r.Err(); err != nil {
		return 0, err
	}
	if seed < 0 || seed > math.MaxUint32 {
		return 0, config.Invalid("seed must be within unsigned 32 bit integer")
	}
	return uint32(seed), nil
}

// adaptiveMethod is the name of the recommended method.
const adaptiveMethod = "adaptive"

// adaptiveOptions are the parameters of the method adaptive.
type adaptiveOptions struct {
	assumeUnrewarded bool          // see options.assumeUnrewarded; it concerns only players
	retention        float64       // the factor by which each pull shrinks the earlier ones
	timeout          time.Duration // how long until a choice is presumed to have the reward 0
	seed             uint32
}

func readAdaptiveOptions(parameter *config.Value, now func() time.Time) (o adaptiveOptions, err error) {
	const minMemory, maxTimeout = 10, 30 * 24 * 3600
	r := config.Read(cmp.Or(parameter, &config.Value{Kind: config.Object}), ".parameter")
	o = adaptiveOptions{assumeUnrewarded: true, retention: 1}
	if given, ok := r.OptBool("assume_unrewarded"); ok {
		o.assumeUnrewarded = given
	}
	memory, forgets := r.OptInt64("memory")
	seconds := 600.0
	if r.OptAny("reward_timeout") != nil {
		seconds = r.Float("reward_timeout")
	}
	switch o.seed, err = readSeed(r, true, now); {
	case err != nil:
		return o, err
	case forgets && memory < minMemory:
		return o, config.InvalidParameter(fmt.Sprint(minMemory, " <= memory"))
	case !(0 < seconds && seconds <= maxTimeout):
		return o, config.InvalidParameter(fmt.Sprint("0 < reward_timeout <= ", maxTimeout))
	case forgets:
		o.retention = 1 - 1/float64(memory)
	}
	o.timeout = time.Duration(seconds * float64(time.Second))
	return o, nil
}
