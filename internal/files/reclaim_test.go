package files

import "testing"

// Files are deleted only to make room in their own directory.
func TestReclaim(t *testing.T) {
	hasFiles := true
	cancel := OnFull("/state/a", func() bool { return hasFiles })
	for path, want := range map[string]bool{"/state/a": true, "/state/a/journal": true, "/state/ab": false, "/state": false} {
		if got := Reclaim(path); got != want {
			t.Errorf("%s: got %t, want %t", path, got, want)
		}
	}

	hasFiles = false
	if Reclaim("/state/a") {
		t.Error("space is reported although nothing was deleted")
	}

	hasFiles = true
	cancel()
	if Reclaim("/state/a") {
		t.Error("files are deleted after cancel")
	}
}
