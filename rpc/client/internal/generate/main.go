// Command generate writes the typed part of package client from the service
// table: a file for each service, one for the methods that all have, and one
// for the structs. It is run by go generate in the folder of the package.
package main

import (
	"bytes"
	"fmt"
	"go/format"
	"log"
	"os"
	"strings"

	"github.com/jubatus/jubatus-go/rpc/service"
)

func main() {
	files, err := generate()
	if err != nil {
		log.Fatal(err)
	}
	for name, text := range files {
		if err := os.WriteFile(name, text, 0o666); err != nil {
			log.Fatal(err)
		}
	}
}

const header = "// Code generated from the service table by internal/generate; DO NOT EDIT.\n\npackage client\n\n"

// generate returns the files by their names.
func generate() (map[string][]byte, error) {
	files := map[string][]byte{}
	add := func(name string, write func(w *bytes.Buffer)) error {
		var b bytes.Buffer
		b.WriteString(header)
		write(&b)
		text, err := format.Source(b.Bytes())
		if err != nil {
			return fmt.Errorf("format %s: %w", name, err)
		}
		files[name] = text
		return nil
	}
	for _, s := range service.Services() {
		if err := add(s.Type+".go", func(w *bytes.Buffer) { writeService(w, s) }); err != nil {
			return nil, err
		}
	}
	if err := add("common.go", writeCommon); err != nil {
		return nil, err
	}
	if err := add("structs.go", writeStructs); err != nil {
		return nil, err
	}
	return files, nil
}

func writeService(w *bytes.Buffer, s *service.Service) {
	name := exported(s.Type)
	fmt.Fprintf(w, "import \"context\"\n\n")
	fmt.Fprintf(w, "// %s %s\ntype %s struct{ Common }\n\n", name, predicate(s.Doc), name)
	fmt.Fprintf(w, "// %s returns the methods of %s servers. The name is that of their cluster;\n"+
		"// a server outside of a cluster accepts any.\n", name, strings.ReplaceAll(s.Type, "_", " "))
	fmt.Fprintf(w, "func (c *Client) %s(name string) %s { return %s{Common{c, %q, name}} }\n", name, name, name, s.Type)
	for i := range s.Methods {
		writeMethod(w, name, &s.Methods[i])
	}
}

func writeCommon(w *bytes.Buffer) {
	fmt.Fprint(w, `import "context"

// Common has the methods of all services.
type Common struct {
	client  *Client
	service string
	name    string // of the cluster
}
`)
	methods := service.Common()
	for i := range methods {
		writeMethod(w, "Common", &methods[i])
	}
}

// writeMethod writes one method, unless only servers call it. Methods whose
// result is always true only return an error.
func writeMethod(w *bytes.Buffer, receiver string, m *service.Method) {
	if m.Role == service.Node {
		return
	}
	done := m.Result.Name == "done"
	name, result := exported(m.Name), resultName(m)
	fmt.Fprintf(w, "\n// %s %s\n", name, predicate(m.Doc))
	if len(m.Args) > 0 || !done {
		fmt.Fprint(w, "//\n")
	}
	params := []string{"ctx context.Context"}
	for i, a := range m.Args {
		fmt.Fprintf(w, "//   - %s: %s\n", argumentName(a), clause(a.Doc))
		typ := goType(a.Type)
		if i == len(m.Args)-1 && a.Type.Kind == service.List {
			typ = "..." + goType(a.Type.Elem)
		}
		params = append(params, argumentName(a)+" "+typ)
	}
	results := "error"
	if !done {
		fmt.Fprintf(w, "//   - %s: %s\n", result, clause(m.Result.Doc))
		results = fmt.Sprintf("(%s %s, err error)", result, goType(m.Result.Type))
	}
	fmt.Fprintf(w, "func (s %s) %s(%s) %s {\n", receiver, name, strings.Join(params, ", "), results)
	encoder := "s.encoder(0)"
	if len(m.Args) > 0 {
		encoder = "e"
		fmt.Fprintf(w, "e := s.encoder(%d)\n", len(m.Args))
	}
	for _, a := range m.Args {
		fmt.Fprintf(w, "%s\n", encode(a.Type, argumentName(a)))
	}
	retry := "ifNotSent"
	if m.Role == service.Read {
		retry = "always"
	}
	if done {
		fmt.Fprintf(w, "return s.do(ctx, %q, %s, %s)\n}\n", m.Name, retry, encoder)
		return
	}
	fmt.Fprintf(w, "return call(ctx, %s, %q, %s, %s, %s)\n}\n",
		common(receiver), m.Name, retry, encoder, decodeFunc(m.Result.Type))
}

func common(receiver string) string {
	if receiver == "Common" {
		return "s"
	}
	return "s.Common"
}

// writeStructs writes the structs that clients see, and how they are encoded
// and decoded, each only if that is needed.
func writeStructs(w *bytes.Buffer) {
	sent, received := map[string]bool{}, map[string]bool{}
	for _, s := range service.Services() {
		for _, m := range s.Methods {
			if m.Role == service.Node {
				continue
			}
			for _, a := range m.Args {
				structsIn(a.Type, sent)
			}
			structsIn(m.Result.Type, received)
		}
	}
	for _, s := range service.Structs() {
		name := structName(s.Name)
		fmt.Fprintf(w, "// %s is %s\n", name, predicate(s.Doc))
		if name != exported(s.Name) {
			fmt.Fprintf(w, "// The protocol calls it %s.\n", s.Name)
		}
		fmt.Fprintf(w, "type %s struct {\n", name)
		for _, f := range s.Fields {
			fmt.Fprintf(w, "%s %s // %s\n", memberName(s.Name, f), goType(f.Type), clause(f.Doc))
		}
		fmt.Fprint(w, "}\n\n")
		if sent[s.Name] {
			fmt.Fprintf(w, "func (e *encoder) %s(v %s) {\ne.array(%d)\n", codec(s.Name), name, len(s.Fields))
			for _, f := range s.Fields {
				fmt.Fprintf(w, "%s\n", encode(f.Type, "v."+memberName(s.Name, f)))
			}
			fmt.Fprint(w, "}\n\n")
		}
		if received[s.Name] {
			fmt.Fprintf(w, "func (d *decoder) %s() (v %s) {\nd.ArrayOf(%d)\n", codec(s.Name), name, len(s.Fields))
			for _, f := range s.Fields {
				fmt.Fprintf(w, "v.%s = %s\n", memberName(s.Name, f), decode(f.Type))
			}
			fmt.Fprint(w, "return v\n}\n\n")
		}
	}
}
