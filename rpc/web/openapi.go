package web

import (
	"encoding/json"
	"math"
	"net/http"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// object is a JSON object.
type object map[string]any

// openAPI describes the methods that this process answers.
func (s *site) openAPI(w http.ResponseWriter, r *http.Request) {
	table, _, unknown := s.service(r.FormValue("type"), r.FormValue("name"))
	if unknown != nil {
		unknown.Message += ". The path is /openapi.json?name=NAME"
		fail(w, unknown)
		return
	}
	text, err := json.MarshalIndent(s.document(table), "", " ")
	if err != nil {
		fail(w, &callError{status: http.StatusInternalServerError, Code: "internal", Message: err.Error()})
		return
	}
	reply(w, http.StatusOK, text)
}

func (s *site) document(table *service.Service) object {
	paths, schemas := object{}, object{
		"datum": object{
			"type": "object", "additionalProperties": true,
			"description": "Named values: text, numbers, bools, objects and arrays of these, and bytes as {\"$base64\": \"…\"}.",
		},
		"error": errorSchema,
	}
	prefix := "/v1/"
	if s.Proxy {
		prefix = "/v1/{name}/"
	}
	for _, m := range slices.Concat(table.Methods, service.Common()) {
		if m.Role != service.Node {
			paths[prefix+m.Name] = s.pathItem(table.Type, &m)
			addStructs(schemas, m.Result.Type, true)
			for _, a := range m.Args {
				addStructs(schemas, a.Type, false)
			}
		}
	}
	return object{
		"openapi":    "3.1.0",
		"info":       object{"title": s.Program, "version": s.Version, "description": table.Doc},
		"paths":      paths,
		"components": object{"schemas": schemas, "securitySchemes": object{"token": tokenScheme}},
		"security":   []object{{"token": []string{}}, {}}, // not every server or caller needs a token
	}
}

var tokenScheme = object{"type": "http", "scheme": "bearer", "description": "A token of the cluster, as jubatus client prints it."}

var errorSchema = object{
	"type": "object", "required": []string{"error"}, "additionalProperties": true,
	"properties": object{"error": object{
		"type": "object", "required": []string{"code", "message"}, "additionalProperties": true,
		"properties": object{
			"code":     object{"type": "string", "description": "The kind of error, such as bad_argument."},
			"message":  object{"type": "string", "description": "What went wrong."},
			"method":   object{"type": "string", "description": "The method called."},
			"argument": object{"type": "string", "description": "The argument that is wrong."},
		},
	}},
}

// pathItem describes the ways to call a method. GET is left out where an
// argument would be JSON in a URL.
func (s *site) pathItem(typ string, m *service.Method) object {
	item := object{"post": operation(typ, m, m.Name)}
	if s.Proxy {
		item["parameters"] = []object{{
			"name": "name", "in": "path", "required": true, "description": "The name of the cluster.",
			"schema": object{"type": "string"},
		}}
	}
	if len(m.Args) > 0 {
		item["post"].(object)["requestBody"] = object{"required": true, "content": object{
			"application/json": object{"schema": bodySchema(m), "example": json.RawMessage(jsonwire.ExampleBody(m))},
		}}
	}
	if m.Role != service.Read {
		return item
	}
	parameters := []object{}
	for _, a := range m.Args {
		if a.Type.Kind >= service.Datum {
			return item
		}
		parameters = append(parameters, object{
			"name": a.Name, "in": "query", "required": true, "description": a.Doc, "schema": schema(a.Type),
		})
	}
	get := operation(typ, m, m.Name+"_by_get")
	get["parameters"] = parameters
	item["get"] = get
	return item
}

func operation(typ string, m *service.Method, id string) object {
	return object{
		"operationId": id,
		"summary":     m.Doc,
		"tags":        []string{typ},
		"responses": object{
			"200": object{"description": m.Result.Doc, "content": object{
				"application/json": object{"schema": schema(m.Result.Type)},
			}},
			"default": object{"description": "Why the call failed.", "content": object{
				"application/json": object{"schema": reference("error")},
			}},
		},
	}
}

func bodySchema(m *service.Method) object {
	if len(m.Args) > 1 {
		return members(m.Args)
	}
	body := schema(m.Args[0].Type)
	body["description"] = m.Args[0].Doc
	return body
}

// addStructs adds the structs in a type to the schemas. Those in results explicitly allow the fields of
// later releases, because some generated clients otherwise refuse them.
func addStructs(schemas object, t *service.Type, inResult bool) {
	for t.Elem != nil {
		t = t.Elem
	}
	if t.Kind != service.Struct {
		return
	}

	if schemas[t.Name] == nil {
		schemas[t.Name] = members(t.Fields(), optional.All(t.Name)...)
	}
	if inResult {
		schemas[t.Name].(object)["additionalProperties"] = true
	}
	for _, f := range t.Fields() {
		addStructs(schemas, f.Type, inResult)
	}
}

// members returns the schema of an object that has fields, and optionally the fields in more.
func members(fields []service.Field, more ...service.Field) object {
	properties, required := object{}, []string{}
	for i, f := range slices.Concat(fields, more) {
		p := schema(f.Type)
		p["description"] = f.Doc
		properties[f.Name] = p
		if i < len(fields) && !jsonwire.Optional(f.Type) {
			required = append(required, f.Name)
		}
	}
	return object{"type": "object", "properties": properties, "required": required}
}

func reference(name string) object { return object{"$ref": "#/components/schemas/" + name} }

// schema describes a type.
func schema(t *service.Type) object {
	switch t.Kind {
	case service.String:
		return object{"type": "string"}
	case service.Bool:
		return object{"type": "boolean"}
	case service.Int32:
		return object{"type": "integer", "format": "int32"}
	case service.Uint32:
		return object{"type": "integer", "format": "int64", "minimum": 0, "maximum": uint32(math.MaxUint32)}
	case service.Uint64:
		return object{"type": "integer", "format": "int64", "minimum": 0}
	case service.Float, service.Double:
		return object{"type": "number", "format": t.Name}
	case service.List:
		return object{"type": "array", "items": schema(t.Elem)}
	case service.Map:
		return object{"type": "object", "additionalProperties": schema(t.Elem)}
	default:
		return reference(t.Name)
	}
}
