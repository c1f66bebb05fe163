package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

// filepath.Glob reads a whole path as a pattern, including the folders that a user has named.
func TestNoFilepathGlob(t *testing.T) {
	t.Parallel()
	positions := token.NewFileSet()
	checked := 0
	err := fs.WalkDir(os.DirFS(harness.Path(".")), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && hasNoProduct(name, entry.Name()):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}

		file, err := parser.ParseFile(positions, harness.Path(name), nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		checked++
		for _, use := range usesOfGlob(file) {
			t.Errorf("%s: use files.Glob, which takes the directory literally", positions.Position(use))
		}
		return nil
	})
	if err != nil || checked < 100 {
		t.Fatalf("checked %d files: %v", checked, err)
	}
}

// hasNoProduct reports whether a folder, given its path and its last element, is hidden or only serves tests.
func hasNoProduct(path, base string) bool {
	hidden := path != "." && strings.HasPrefix(base, ".")
	return hidden || base == "testdata" || within(path, "integration")
}

// usesOfGlob returns where a file refers to filepath.Glob, under whatever name it imports that package.
func usesOfGlob(file *ast.File) (uses []token.Pos) {
	imported := "filepath"
	for _, spec := range file.Imports {
		if spec.Path.Value == `"path/filepath"` && spec.Name != nil {
			imported = spec.Name.Name
		}
	}

	for node := range ast.Preorder(file) {
		selector, ok := node.(*ast.SelectorExpr)
		if !ok || selector.Sel.Name != "Glob" {
			continue
		}
		if name, ok := selector.X.(*ast.Ident); ok && name.Name == imported {
			uses = append(uses, selector.Pos())
		}
	}
	return uses
}
