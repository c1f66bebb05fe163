package goldentest

import (
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// Sample is Glob for a test that takes long with each path. A plain go test gets only the first and the
// last path in each folder, such as two of each engine's example configurations.
func Sample(t testing.TB, pattern string) []string {
	t.Helper()
	all := Glob(t, pattern)
	if need.Exhaustive() {
		return all
	}

	var sample []string
	for i, path := range all {
		first := i == 0 || filepath.Dir(all[i-1]) != filepath.Dir(path)
		last := i == len(all)-1 || filepath.Dir(all[i+1]) != filepath.Dir(path)
		if first || last {
			sample = append(sample, path)
		}
	}
	return sample
}
