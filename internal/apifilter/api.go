package main

import (
	"go/types"
	"regexp"
	"strings"
)

// api is what other modules can use of a module's internal packages.
type api struct {
	module  string
	visited map[types.Type]bool
	// reachable has types, such as "/internal/cert.Folder", and their packages,
	// such as "/internal/cert".
	reachable map[string]bool
}

func newAPI(module string, packages []*types.Package) *api {
	a := &api{module: module, visited: map[types.Type]bool{}, reachable: map[string]bool{}}
	for _, p := range packages {
		if isInternal(strings.TrimPrefix(p.Path(), module)) {
			continue
		}
		for _, name := range p.Scope().Names() {
			a.visitExported(p.Scope().Lookup(name))
		}
	}
	return a
}

func isInternal(path string) bool { return strings.Contains(path+"/", "/internal/") }

func (a *api) visitExported(o types.Object) {
	if o.Exported() {
		a.visit(o.Type())
	}
}

// visit records a type, and all types that a caller can reach from it.
func (a *api) visit(t types.Type) {
	if a.visited[t] {
		return
	}
	a.visited[t] = true
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		a.visitNamed(t)
	case *types.Struct:
		for f := range t.Fields() {
			if f.Exported() || f.Embedded() {
				a.visit(f.Type())
			}
		}
	case *types.Interface:
		for m := range t.Methods() {
			a.visitExported(m)
		}
	case *types.Signature:
		a.visit(t.Params())
		a.visit(t.Results())
		for p := range t.TypeParams().TypeParams() {
			a.visit(p.Constraint())
		}
	case *types.Tuple:
		for v := range t.Variables() {
			a.visit(v.Type())
		}
	case *types.Map:
		a.visit(t.Key())
		a.visit(t.Elem())
	case interface{ Elem() types.Type }: // a pointer, slice, array or channel
		a.visit(t.Elem())
	}
}

func (a *api) visitNamed(t *types.Named) {
	for argument := range t.TypeArgs().Types() {
		a.visit(argument)
	}
	if t.Obj().Pkg() == nil { // predeclared
		return
	}
	path, own := strings.CutPrefix(t.Obj().Pkg().Path(), a.module)
	if !own {
		return
	}
	a.reachable[path], a.reachable[path+"."+t.Obj().Name()] = true, true
	t = t.Origin()
	a.visit(t.Underlying())
	for m := range t.Methods() {
		a.visitExported(m)
	}
	for p := range t.TypeParams().TypeParams() {
		a.visit(p.Constraint())
	}
}

// The lines of a report look like these:
//
//	"- package example.com/m/internal/cert: removed"
//	"- ./internal/cert.(*Folder).Dir: removed"
//	"- ./internal/cert.base.Dir, method set of *Folder: removed"
var (
	packageLine = regexp.MustCompile(`^- package (\S+):`)
	objectLine  = regexp.MustCompile(`^- \.(/[\w/-]+)\.\(?\*?(\w+)`)
)

// affectedBy reports whether callers can notice the change in a line of a report.
// That is assumed for lines of an unknown form.
func (a *api) affectedBy(line string) bool {
	if m := packageLine.FindStringSubmatch(line); m != nil {
		path := strings.TrimPrefix(m[1], a.module)
		return !isInternal(path) || a.reachable[path]
	}
	if m := objectLine.FindStringSubmatch(line); m != nil {
		return !isInternal(m[1]) || a.reachable[m[1]+"."+m[2]]
	}
	return true
}
