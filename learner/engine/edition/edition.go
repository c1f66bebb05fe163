// Package edition reads the edition of a configuration, which fixes what a model's stored numbers mean.
// Engines choose their parts by the edition once, when they are constructed.
package edition

import (
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// Edition is the number of an edition.
type Edition int

// The editions. A configuration without the key "edition" has the first; see package newmodel.
const (
	First Edition = 1 + iota
	Second
	Third
)

const key = "edition"

// Read returns the edition of a configuration, and the configuration without it. Errors are
// those of package config.
func Read(cfg *config.Value) (Edition, *config.Value, error) {
	v, ok := cfg.Member(key)
	switch {
	case !ok:
		return First, cfg, nil
	case v.Kind != config.Integer:
		return 0, nil, config.Invalid(`"edition" must be the number 1, 2 or 3`)
	case v.Int > int64(Third):
		return 0, nil, config.Invalid(fmt.Sprintf("edition %d needs a later version of Jubatus; this one has the editions 1 to 3", v.Int))
	case v.Int < int64(First):
		return 0, nil, config.Invalid(fmt.Sprintf("there is no edition %d; the editions are 1 to 3", v.Int))
	}
	return Edition(v.Int), cfg.Without(key), nil
}

// Implicit returns a configuration without the key "edition" if that names the first edition,
// so that configurations with the same meaning are equal.
func Implicit(cfg *config.Value) *config.Value {
	if e, rest, err := Read(cfg); err == nil && e == First {
		return rest
	}
	return cfg
}

// NoRules is the message for a converter that is Ruleless.
const NoRules = `the converter has no rule, so data have no features and nothing is learned; ` +
	`use "converter": "auto", or add string_rules, num_rules or binary_rules (docs/converter.md)`

// Ruleless reports whether a converter is an object from which no feature can result. Filters and combinations make
// none by themselves. The third edition rejects such a converter.
func Ruleless(converter *config.Value) bool {
	if converter == nil || converter.Kind != config.Object {
		return false
	}
	for _, name := range []string{"auto", "string_rules", "num_rules", "binary_rules"} {
		if v, ok := converter.Member(name); ok && (v.Bool || len(v.Elems) > 0) {
			return false
		}
	}
	return true
}
