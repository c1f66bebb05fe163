package predict

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
)

// envelope adds answers to the JSON objects of a topic.
type envelope struct {
	path string // where the row is in an object, as in dataset.Record

	// A cache of one entry: the last Kafka Connect schema with the names and types of the answers, and the extended schema.
	key      string
	extended []byte
}

// answer adds the answers to the row in a valid JSON object. It also adds them to the object's schema, because
// Kafka Connect drops members that the schema lacks.
func (e *envelope) answer(object []byte, names []string, values []any) []byte {
	if e.path == "" {
		text, _ := withAnswers(object, names, values)
		return text
	}
	at, _ := dataset.Select(object, e.path)
	row, added := withAnswers(object[at.Start:at.End], names, values)
	object = slices.Concat(object[:at.Start], row, object[at.End:])
	path := strings.Split(e.path, "/")
	if at, found := dataset.Select(object, "schema"); found && path[0] == "payload" {
		return slices.Concat(object[:at.Start], e.extend(object[at.Start:at.End], path[1:], added, values), object[at.End:])
	}
	return object
}

// extend returns a schema in which the struct at a path has fields for some answers. It returns any other value as it is.
func (e *envelope) extend(schema []byte, path, names []string, values []any) []byte {
	var fields []any
	for i, name := range names {
		fields = append(fields, map[string]any{"field": name, "type": connectType(values[i]), "optional": true})
	}
	key := string(schema) + display.JSON(fields)
	if key == e.key {
		return e.extended
	}
	var root map[string]any
	decoder := json.NewDecoder(bytes.NewReader(schema))
	decoder.UseNumber()
	if decoder.Decode(&root) != nil {
		return schema
	}
	row := root
	for _, name := range path {
		row = fieldOf(row, name)
	}
	own, isStruct := row["fields"].([]any)
	if !isStruct {
		return schema
	}
	row["fields"] = append(own, fields...)
	e.key, e.extended = key, []byte(display.JSON(root))
	return e.extended
}

// fieldOf returns the schema of a struct's field, or nil.
func fieldOf(schema map[string]any, name string) map[string]any {
	fields, _ := schema["fields"].([]any)
	for _, f := range fields {
		if field, _ := f.(map[string]any); field["field"] == name {
			return field
		}
	}
	return nil
}

// connectType returns the type of an answer in a schema.
func connectType(value any) string {
	if _, text := value.(string); text {
		return "string"
	}
	return "double"
}

// withAnswers adds members to a JSON object, and also returns the names that they got. A name that the object
// already has gets the suffix _2.
func withAnswers(object []byte, names []string, values []any) (_ []byte, added []string) {
	var members map[string]json.RawMessage
	if bytes.Contains(object, []byte(`\u`)) || slices.ContainsFunc(names, func(name string) bool { return bytes.Contains(object, []byte(name)) }) {
		json.Unmarshal(object, &members) //nolint:errcheck // it is valid
	}
	text := slices.Clip(bytes.TrimSpace(object[:len(object)-1]))
	for i, name := range names {
		for members[name] != nil {
			name += "_2"
		}
		added = append(added, name)
		if len(text) > 1 {
			text = append(text, ',')
		}
		text = append(text, display.JSON(name)+":"+answerLiteral(values[i])...)
	}
	return append(text, '}'), added
}
