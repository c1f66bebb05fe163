package docs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The sessions on the engines' pages work as shown, except for another port and
// without background processes.
func TestEnginePages(t *testing.T) {
	need.Shell(t)
	need.NoRace(t, harness.LongScenario)
	t.Parallel()
	pages, err := filepath.Glob(harness.Path("docs/engines/*.md"))
	if err != nil || len(pages) == 0 {
		t.Fatalf("%d pages, %v", len(pages), err)
	}
	for _, page := range pages {
		t.Run(strings.TrimSuffix(filepath.Base(page), ".md"), func(t *testing.T) {
			t.Parallel()
			text, err := os.ReadFile(page)
			if err != nil {
				t.Fatal(err)
			}
			s := harness.Shell{Bin: harness.ShellLinks(t), Dir: besideDocs(t)}
			s.Play(t, string(text))
		})
	}
}

// The sessions on the HTTP page work as shown, too.
func TestHTTPPage(t *testing.T) {
	need.Shell(t)
	t.Parallel()
	text, err := os.ReadFile(harness.Path("docs/http.md"))
	if err != nil {
		t.Fatal(err)
	}
	s := harness.Shell{Bin: harness.ShellLinks(t)}
	s.Play(t, string(text))
}

// besideDocs returns a new folder that has the documentation, like the repository.
func besideDocs(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.Symlink(harness.Path("docs"), filepath.Join(dir, "docs")); err != nil {
		t.Fatal(err)
	}
	return dir
}
