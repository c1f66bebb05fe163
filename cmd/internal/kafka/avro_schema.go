package kafka

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/twmb/avro"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
)

// parseAvro parses schemas and returns the last one, which may refer to the types of those before it.
//
// Registries accept schemas that the specification forbids, such as a string with the default null. So this
// function ignores everything that decoding does not need.
func parseAvro(texts []string) (schema, error) {
	var cache avro.SchemaCache
	var s schema
	types := namedTypes{}

	for _, text := range texts {
		var tree any
		if err := json.Unmarshal([]byte(text), &tree); err != nil {
			return schema{}, err
		}
		stripForDecoding(tree)
		stripped, err := json.Marshal(tree)
		if err != nil {
			return schema{}, err
		}

		if s.avro, err = cache.Parse(string(stripped), avro.WithLaxNames(nil)); err != nil {
			return schema{}, err
		}
		s.conversion = types.conversion(tree, "")
	}
	return s, nil
}

// stripForDecoding removes the attributes that do not affect the encoding from a type, a field, or a list of these.
func stripForDecoding(node any) {
	switch node := node.(type) {
	case []any:
		for _, element := range node {
			stripForDecoding(element)
		}
	case map[string]any:
		for _, unused := range []string{"default", "aliases", "order", "doc"} {
			delete(node, unused)
		}
		for _, nested := range []string{"type", "fields", "items", "values"} {
			stripForDecoding(node[nested])
		}

		if !hasValidLogicalType(node) { // the specification says to use the underlying type then
			delete(node, "logicalType")
			delete(node, "precision")
			delete(node, "scale")
		}
	}
}

// hasValidLogicalType reports whether a type or field has a logical type that the library accepts.
func hasValidLogicalType(node map[string]any) bool {
	if node["logicalType"] == nil {
		return false
	}

	var alone any = node
	if isField := node["name"] != nil && node["type"] != "fixed"; isField {
		alone = map[string]any{"type": "record", "name": "alone", "fields": []any{node}}
	}
	text, err := json.Marshal(alone)
	if err == nil {
		_, err = avro.Parse(string(text), avro.WithLaxNames(nil))
	}
	return err == nil
}

// namedTypes has the conversions of the records that have been defined, by their full names.
type namedTypes map[string]*dataset.Conversion

// conversion returns the conversion of the Kafka Connect types within an Avro type. namespace is the enclosing namespace.
func (n namedTypes) conversion(node any, namespace string) *dataset.Conversion {
	switch node := node.(type) {
	case string:
		return n[fullName(node, namespace)]
	case []any:
		// JSON does not show a union's branch, so only optional values can be converted.
		if len(node) == 2 && node[0] == "null" {
			return n.conversion(node[1], namespace)
		}
		if len(node) == 2 && node[1] == "null" {
			return n.conversion(node[0], namespace)
		}
	case map[string]any:
		switch node["type"] {
		case "record":
			return n.define(node, namespace)
		case "array":
			return dataset.Container(nil, n.conversion(node["items"], namespace))
		case "map":
			return dataset.Container(nil, n.conversion(node["values"], namespace))
		}
		if node["logicalType"] == nil { // otherwise, decoding converts it
			parameters, _ := node["connect.parameters"].(map[string]any)
			return dataset.LogicalType(fmt.Sprint(node["connect.name"]), fmt.Sprint(parameters["scale"]))
		}
	}
	return nil
}

// define returns the conversion of a record, and keeps it for references to its name.
func (n namedTypes) define(record map[string]any, namespace string) *dataset.Conversion {
	if own, ok := record["namespace"].(string); ok {
		namespace = own
	}
	name := fullName(fmt.Sprint(record["name"]), namespace)
	namespace = name[:strings.LastIndex(name, ".")]

	conversions := map[string]*dataset.Conversion{}
	fields, _ := record["fields"].([]any)
	for _, f := range fields {
		field, _ := f.(map[string]any)
		conversions[fmt.Sprint(field["name"])] = n.conversion(field["type"], namespace)
	}

	n[name] = cmp.Or(dataset.LogicalType(name, ""), dataset.Container(conversions, nil))
	return n[name]
}

// fullName returns a name with its namespace and a dot, also if the namespace is empty.
func fullName(name, namespace string) string {
	if strings.Contains(name, ".") {
		return name
	}
	return namespace + "." + name
}
