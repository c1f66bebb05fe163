// Package newmodel chooses the edition of a model whose configuration names none.
//
// A stored configuration without the key "edition" always means edition 1. So a new model that should have a later edition gets
// that key added to its text, before the text is stored.
package newmodel

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
)

// Config returns the configuration to use for a model of type typ. It adds the latest edition to text if Open is true for it,
// unless text fits the existing model. stored is that model's configuration, or "" if there is none.
func Config(typ, text, stored string) string {
	cfg, err := config.Parse([]byte(text))
	if err != nil || !Open(typ, text) || durable.Keeps(typ, stored, cfg) {
		return text
	}
	return WithEdition(text)
}

// Open reports whether the edition of a configuration depends on the stored model: it names none, and uses a feature that Jubatus
// 1.1 lacks. Configurations that are valid for Jubatus 1.1 keep edition 1, and so give the same answers.
func Open(typ, text string) bool {
	cfg, err := config.Parse([]byte(text))
	if err != nil || has(cfg, "edition") {
		return false
	}
	converter, _ := cfg.Member("converter")
	return has(cfg, "columns") || has(cfg, "max_keys") || isNewMethod(typ, member(cfg, "method")) || isNewConverter(converter)
}

// WithEdition adds the latest edition to a configuration that has other keys, but names no edition.
func WithEdition(text string) string {
	cfg, err := config.Parse([]byte(text))
	if err != nil || has(cfg, "edition") {
		return text
	}
	before, members, _ := strings.Cut(text, "{")
	indentation := members[:len(members)-len(strings.TrimLeft(members, " \t\r\n"))]
	return fmt.Sprintf(`%s{%s"edition": %d,%s`, before, indentation, edition.Third, members)
}

func isNewMethod(typ, method string) bool {
	if method == "cosine" { // Jubatus 1.1 has a classifier and a regression with this name
		return typ == "nearest_neighbor" || typ == "recommender"
	}
	return slices.Contains([]string{"adaptive", "baseline", "euclid", "items", "tails"}, method)
}

// isNewConverter reports whether Jubatus 1.1 would refuse a converter, which may be nil.
func isNewConverter(converter *config.Value) bool {
	if converter == nil {
		return false
	}
	if converter.Str == "auto" || has(converter, "auto") || has(converter, "unit_length") || has(converter, "max_features") {
		return true
	}

	const standard = "standard"
	rules, hasRules := converter.Member("num_rules")
	ownTypes, _ := converter.Member("num_types")
	isStandard := func(rule *config.Value) bool { return member(rule, "type") == standard }
	return hasRules && slices.ContainsFunc(rules.Elems, isStandard) && !has(ownTypes, standard)
}

func has(object *config.Value, name string) bool {
	_, ok := object.Member(name)
	return ok
}

// member returns the string that is a member of an object, or "".
func member(object *config.Value, name string) string {
	if v, ok := object.Member(name); ok {
		return v.Str
	}
	return ""
}
