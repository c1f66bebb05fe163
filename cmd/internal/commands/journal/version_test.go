package journal

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Files of a later format are reported with their version, not as damage.
func TestLaterFormats(t *testing.T) {
	for _, name := range []string{"checkpoint-0000000000000002.state", "journal-0000000000000001"} {
		dir := filepath.Join(t.TempDir(), "state")
		s := serve(t, "stat", statistics, dir)
		s.add(t, "x", 1)
		s.stop(t)
		content, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		content[7] = 9
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
		for _, options := range [][]string{nil, {"--from", "1"}, {"--output", filepath.Join(t.TempDir(), "copy")}} {
			if _, err := run(t, dir, options...); err == nil || !strings.Contains(err.Error(), name+" has format version 9") {
				t.Errorf("%s, %q: %v", name, options, err)
			}
		}
	}
}
