package main

import (
	"bytes"
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

//go:embed python.tmpl
var source string

var templates = template.Must(template.New("").Funcs(template.FuncMap{
	"class":   class,
	"wire":    wire,
	"hint":    hint,
	"accepts": accepts,
	"lower":   lower,
	"queries": queries,

	"idempotent": idempotent,
	"optional":   optional.All,
	"flags":      func(m service.Method) int { return optional.Flags(&m) },
}).Parse(source))

// files returns the text of every generated file by its name.
func files() map[string]string {
	all := map[string]string{
		"services.py":       render("services", service.Services()),
		"common/methods.py": render("methods", append(public(service.Common()), service.Unnamed()...)),
	}
	for _, s := range service.Services() {
		own := *s
		own.Methods = public(s.Methods)
		all[s.Type+"/__init__.py"] = render("package", own)
		all[s.Type+"/client.py"] = render("client", own)
		all[s.Type+"/types.py"] = render("types", structs(own.Methods))
	}
	return all
}

func render(name string, data any) string {
	var b bytes.Buffer
	if err := templates.ExecuteTemplate(&b, name, data); err != nil {
		panic(err) // the templates do not fit the tables
	}
	return strings.TrimLeft(b.String(), "\n")
}

// queries returns a Python set with the names of the methods that take a table as their first argument, and change nothing.
func queries() string {
	var names []string
	for _, s := range service.Services() {
		for _, m := range s.Methods {
			takesTable := len(m.Args) > 0 && m.Args[0].Type.String() == "[datum]"
			if m.Role == service.Read && takesTable {
				names = append(names, strconv.Quote(m.Name))
			}
		}
	}
	slices.Sort(names)
	return "{" + strings.Join(slices.Compact(names), ", ") + "}"
}

// idempotent returns the names of the methods that only read. All services agree on the role of a name.
func idempotent() []string {
	methods := slices.Concat(service.Common(), service.Unnamed())
	for _, s := range service.Services() {
		methods = append(methods, s.Methods...)
	}

	var names []string
	for _, m := range methods {
		if m.Role == service.Read {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// public returns the methods that clients call.
func public(methods []service.Method) []service.Method {
	return slices.DeleteFunc(slices.Clone(methods), func(m service.Method) bool { return m.Role == service.Node })
}

// structs returns the structs that the methods take and return, and those that
// these contain.
func structs(methods []service.Method) []service.StructType {
	used := map[string]bool{}
	var add func(f service.Field)
	add = func(f service.Field) {
		t := f.Type
		for t.Elem != nil {
			t = t.Elem
		}
		if t.Kind == service.Struct {
			used[t.Name] = true
		}
		for _, member := range t.Fields() {
			add(member)
		}
	}
	for _, m := range methods {
		add(m.Result)
		for _, a := range m.Args {
			add(a)
		}
	}
	return slices.DeleteFunc(slices.Clone(service.Structs()), func(s service.StructType) bool { return !used[s.Name] })
}

// class returns the name of the class for a service or a struct.
func class(name string) string {
	var b strings.Builder
	for word := range strings.SplitSeq(name, "_") {
		b.WriteString(strings.ToUpper(word[:1]) + word[1:])
	}
	return b.String()
}

// wire returns the expression for a type on the wire.
func wire(t *service.Type) string {
	switch t.Kind {
	case service.String:
		return "TString()"
	case service.Bool:
		return "TBool()"
	case service.Int32:
		return "TInt(True, 4)"
	case service.Uint32:
		return "TInt(False, 4)"
	case service.Uint64:
		return "TInt(False, 8)"
	case service.Float, service.Double:
		return "TFloat()"
	case service.Datum:
		return "TDatum()"
	case service.List:
		return "TList(" + wire(t.Elem) + ")"
	case service.Map:
		return "TMap(TString(), " + wire(t.Elem) + ")"
	case service.Struct:
		return "TUserDef(" + class(t.Name) + ")"
	default:
		panic(fmt.Sprintf("no Python type for %v", t))
	}
}

// hint returns the type hint of a result.
func hint(t *service.Type) string {
	switch t.Kind {
	case service.String:
		return "str"
	case service.Bool:
		return "bool"
	case service.Int32, service.Uint32, service.Uint64:
		return "int"
	case service.Float, service.Double:
		return "float"
	case service.Datum:
		return "Datum"
	case service.List:
		return "List[" + hint(t.Elem) + "]"
	case service.Map:
		return "Dict[str, " + hint(t.Elem) + "]"
	case service.Struct:
		return class(t.Name)
	default:
		panic(fmt.Sprintf("no Python type for %v", t))
	}
}

// accepts returns the type hint of an argument.
func accepts(t *service.Type) string {
	switch t.Kind {
	case service.String:
		return "_hints.Name"
	case service.Int32, service.Uint32, service.Uint64:
		return "_hints.Integer"
	case service.Float, service.Double:
		return "_hints.Number"
	case service.Datum:
		return "_hints.Row"
	case service.List:
		if t.Elem.Kind == service.Datum {
			return "_hints.Rows"
		}
		return "Many[" + accepts(t.Elem) + "]"
	case service.Map:
		return "Mapping[Any, " + accepts(t.Elem) + "]" // with Name, Dict[str, …] would not match
	case service.Struct:
		return class(t.Name) + "Like"
	default:
		return hint(t)
	}
}

// lower returns a sentence for use after another word, with a lower-case first
// letter.
func lower(s string) string { return strings.ToLower(s[:1]) + s[1:] }
