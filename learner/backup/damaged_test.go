package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTruncatedModelFileIsNamedAsOne(t *testing.T) {
	path := filepath.Join(t.TempDir(), "model")
	if err := os.WriteFile(path, []byte("jubatus\x00\x00\x00"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(path); !strings.Contains(fmt.Sprint(err), "is a damaged model file") {
		t.Errorf("got %v", err)
	}
}
