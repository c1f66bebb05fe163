package main

import (
	"regexp"
	"strings"

	"github.com/jubatus/jubatus-go/rpc/service"
)

// Go names that cannot be derived from the protocol's names by changing the spelling.
var (
	structNames = map[string]string{
		"id_with_score":       "RowScore",
		"labeled_datum":       "Example",
		"estimate_result":     "LabelScore",
		"scored_datum":        "Observation",
		"keyword_with_params": "Keyword",
		"indexed_point":       "Point",
		"weighted_datum":      "WeightedPoint",
		"weighted_index":      "WeightedID",
		"query":               "Property",
		"preset_query":        "GraphQuery",
		"shortest_path_query": "PathQuery",
	}
	memberNames = map[string]string{
		"scored_datum.score":          "Value",
		"keyword_with_params.keyword": "Text",
		"indexed_point.point":         "Data",
		"weighted_datum.point":        "Data",
		"node.property":               "Properties",
		"edge.property":               "Properties",
		"preset_query.edge_query":     "Edges",
		"preset_query.node_query":     "Nodes",
		"query.from_id":               "Key",
		"query.to_id":                 "Value",
	}
	argumentNames = map[string]string{
		"d":         "data",
		"e":         "edge",
		"property":  "properties",
		"new_label": "label", "target_label": "label",
	}
	words = map[string]string{"id": "ID", "l2norm": "L2Norm"}
)

// exported returns the Go spelling of a name of the protocol.
func exported(name string) string {
	var b strings.Builder
	for word := range strings.SplitSeq(name, "_") {
		if w, ok := words[word]; ok {
			b.WriteString(w)
		} else {
			b.WriteString(strings.ToUpper(word[:1]) + word[1:])
		}
	}
	return b.String()
}

// unexported returns the same Go name as the function exported, but with a small first letter.
func unexported(name string) string {
	first, rest, _ := strings.Cut(name, "_")
	if rest == "" {
		return first
	}
	return first + exported(rest)
}

func structName(name string) string {
	if n, ok := structNames[name]; ok {
		return n
	}
	return exported(name)
}

// codec returns the name of a struct's methods of encoder and decoder.
func codec(name string) string {
	n := structName(name)
	return strings.ToLower(n[:1]) + n[1:]
}

func memberName(of string, f service.Field) string {
	if n, ok := memberNames[of+"."+f.Name]; ok {
		return n
	}
	return exported(f.Name)
}

func argumentName(f service.Field) string {
	if n, ok := argumentNames[f.Name]; ok {
		return n
	}
	return unexported(f.Name)
}

// resultName returns a name for a method's result that differs from the names of its arguments.
func resultName(m *service.Method) string {
	name := unexported(m.Result.Name)
	for _, a := range m.Args {
		if argumentName(a) == name {
			return "result"
		}
	}
	return name
}

// clause returns a sentence without capital and period, to follow a colon or a
// name.
func clause(sentence string) string { return strings.TrimSuffix(predicate(sentence), ".") }

// predicate returns a sentence without capital, to follow its subject. Methods
// that it mentions get their names in Go.
func predicate(sentence string) string {
	sentence = strings.ToLower(sentence[:1]) + sentence[1:]
	return methodNames.ReplaceAllStringFunc(sentence, exported)
}

var methodNames = regexp.MustCompile(`[a-z]+(_[a-z]+)+`)
