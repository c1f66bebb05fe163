package folders

import (
	"strings"
	"testing"
)

// Each cluster has a folder of its own, whatever its name is.
func TestClusterFolder(t *testing.T) {
	long := strings.Repeat("ä", 500)
	folders := make(map[string]string)
	for _, name := range []string{"a", "A", "a_b", "a b", "a+b", "a%20b", "..", "ä", "a:b*?\"<>|\\", long, long + "x"} {
		folder := clusterFolder("nearest_neighbor", name)
		if other, ok := folders[folder]; ok {
			t.Errorf("%q has the folder of %q", name, other)
		}
		folders[folder] = name
		if len(folder) > 255 || strings.ContainsAny(folder, "/\\:*?\"<>| ") {
			t.Errorf("%q has the folder %q", name, folder)
		}
	}
}
