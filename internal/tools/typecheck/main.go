// Typecheck checks the types of the module's packages and tests, for the system that GOOS and GOARCH name. It takes
// seconds where a first build takes minutes, because it compiles nothing and skips the function bodies of dependencies.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

func main() {
	findings, err := check()
	if err != nil {
		findings = append(findings, err.Error())
	}
	for _, finding := range findings {
		fmt.Fprintln(os.Stderr, finding)
	}
	if len(findings) > 0 {
		os.Exit(1)
	}
}

// check returns the errors in the packages below the current directory.
func check() ([]string, error) {
	root, err := os.Getwd()
	if err != nil {
		return nil, err
	}

	config := &packages.Config{
		Mode:  packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedSyntax | packages.NeedTypes,
		Tests: true,
		ParseFile: func(files *token.FileSet, path string, source []byte) (*ast.File, error) {
			file, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
			if err == nil && !strings.HasPrefix(path, root+string(filepath.Separator)) {
				dropBodies(file)
			}
			return file, err
		},
	}
	own, err := packages.Load(config, "./...")
	if err != nil {
		return nil, err
	}

	findings := map[string]bool{} // a package is checked again with its tests
	for _, p := range own {
		if strings.HasSuffix(p.ID, ".test") {
			continue // the generated main package of a test is outside the module
		}
		for _, e := range p.Errors {
			findings[e.Error()] = true
		}
	}
	return slices.Sorted(maps.Keys(findings)), nil
}

// dropBodies removes the statements of a file's functions. Its package then has errors, but the same exported types.
func dropBodies(file *ast.File) {
	for _, declaration := range file.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok {
			function.Body = nil
		}
	}
}
