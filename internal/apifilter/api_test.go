package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"testing"
)

// only is an importer of a single package.
type only struct{ *types.Package }

func (o only) Import(string) (*types.Package, error) { return o.Package, nil }

func compile(t *testing.T, path, source string, imported *types.Package) *types.Package {
	t.Helper()
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, "", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	p, err := (&types.Config{Importer: only{imported}}).Check(path, set, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestOnlyReachableInternalTypesAreFrozen(t *testing.T) {
	inner := compile(t, "m/internal/in", `package in
		type Field struct{ Nested map[string][]*Nested; private Private }
		type Nested struct{}
		func (*Nested) Method() Result { return 0 }
		type Result int
		type Private int
		type Aliased int
		func Function() {}`, nil)
	public := compile(t, "m/public", `package public
		import "m/internal/in"
		type Options struct{ Field in.Field }
		type Alias = in.Aliased
		func helper(in.Private) {}`, inner)
	a := newAPI("m", []*types.Package{inner, public})
	for line, want := range map[string]bool{
		"- ./public.Options: removed":                       true,
		"- package m/public: removed":                       true,
		"- package m/internal/in: removed":                  true,
		"- ./internal/in.Field.Nested: removed":             true,
		"- ./internal/in.(*Nested).Method: removed":         true,
		"- ./internal/in.Result: changed from int to int64": true,
		"- ./internal/in.Aliased: removed":                  true,
		"a line of an unknown form":                         true,
		"- ./internal/in.Private: removed":                  false,
		"- ./internal/in.Function: removed":                 false,
		"- ./cmd/internal/other.Field: removed":             false,
		"- package m/internal/other: removed":               false,
	} {
		if got := a.affectedBy(line); got != want {
			t.Errorf("%q affects callers: %v, want %v", line, got, want)
		}
	}
}
