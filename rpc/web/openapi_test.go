package web

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/race"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// validator returns a program that checks descriptions, built where that is
// worth the time.
func validator(t *testing.T) string {
	t.Helper()
	if !need.All() || race.Enabled || testing.Short() {
		return ""
	}
	dir := t.TempDir()
	// Optimizing the validator takes far longer than its few runs.
	install := exec.CommandContext(t.Context(), "go", "install", "-gcflags=github.com/pb33f/...=-N -l -dwarf=false", "-ldflags=-s -w",
		"github.com/pb33f/libopenapi-validator/cmd/validate@v0.17.1")
	install.Env = append(os.Environ(), "GOBIN="+dir)
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return filepath.Join(dir, "validate")
}

// Everything that the descriptions refer to is there, and every public method.
func TestOpenAPI(t *testing.T) {
	validate := validator(t)
	for _, svc := range service.Services() {
		for _, proxy := range []bool{false, true} {
			s := &site{Options: Options{Service: svc, Proxy: proxy, Program: "juba" + svc.Type, Version: "1.1.1"}}
			text, err := json.Marshal(s.document(s.Service))
			if err != nil {
				t.Fatal(err)
			}
			if validate != "" {
				file := filepath.Join(t.TempDir(), "openapi.json")
				if err := os.WriteFile(file, text, 0o600); err != nil {
					t.Fatal(err)
				}
				if out, err := exec.CommandContext(t.Context(), validate, file).CombinedOutput(); err != nil {
					t.Errorf("%s: %v\n%s", svc.Type, err, out)
				}
			}
			var doc struct {
				OpenAPI    string
				Paths      map[string]map[string]any
				Components struct{ Schemas map[string]any }
			}
			if err := json.Unmarshal(text, &doc); err != nil {
				t.Fatal(err)
			}
			if !strings.HasPrefix(doc.OpenAPI, "3.1") {
				t.Errorf("%s: version %s", svc.Type, doc.OpenAPI)
			}
			for _, m := range append(svc.Methods, service.Common()...) {
				path := strings.Replace(s.path(m.Name), "NAME", "{name}", 1)
				if _, ok := doc.Paths[path]["post"]; ok != (m.Role != service.Node) {
					t.Errorf("%s: %s is there: %t", svc.Type, path, ok)
				}
				if _, ok := doc.Paths[path]["get"]; ok && m.Role != service.Read {
					t.Errorf("%s: GET %s", svc.Type, path)
				}
			}
			for _, rest := range strings.Split(string(text), `"#/components/schemas/`)[1:] {
				name, _, _ := strings.Cut(rest, `"`)
				if doc.Components.Schemas[name] == nil {
					t.Errorf("%s: there is no schema %s", svc.Type, name)
				}
			}
		}
	}
}

// A generated client can send a token, read large counts, and read the results of a later release.
func TestOpenAPIForGenerators(t *testing.T) {
	for _, svc := range service.Services() {
		doc := (&site{}).document(svc)
		components := doc["components"].(object)
		scheme := components["securitySchemes"].(object)["token"].(object)
		if scheme["scheme"] != "bearer" || doc["security"].([]object)[0]["token"] == nil {
			t.Errorf("%s: calls do not use a bearer scheme", svc.Type)
		}

		for path, item := range doc["paths"].(object) {
			responses := item.(object)["post"].(object)["responses"].(object)
			walk(responses, components["schemas"].(object), func(o object) {
				if o["type"] == "object" && o["additionalProperties"] == nil {
					t.Errorf("%s %s: allows no new fields: %v", svc.Type, path, o)
				}
				if unsigned := o["minimum"] == 0; unsigned && o["format"] != "int64" {
					t.Errorf("%s %s: would overflow: %v", svc.Type, path, o)
				}
			})
		}
	}
}

// walk visits an object, those within it, and the schemas that they refer to.
func walk(o, schemas object, visit func(object)) {
	visit(o)
	if ref, ok := o["$ref"].(string); ok {
		walk(schemas[filepath.Base(ref)].(object), schemas, visit)
	}
	for _, member := range o {
		if inner, ok := member.(object); ok {
			walk(inner, schemas, visit)
		}
	}
}
