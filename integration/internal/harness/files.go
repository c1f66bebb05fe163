package harness

import (
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// Path returns the absolute path of a file in the repository.
func Path(name string) string { return filepath.Join(root(), name) }

var root = sync.OnceValue(func() string {
	dir, err := need.Root()
	if err != nil {
		panic(err) // go test runs a suite in its folder
	}
	return dir
})

// WriteFile writes a file to a new temporary folder, and returns its path.
func WriteFile(t testing.TB, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// ReadFile returns the text of a file in the repository.
func ReadFile(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile(Path(name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Snippets matches the language and the text of a code block in Markdown.
var Snippets = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")
