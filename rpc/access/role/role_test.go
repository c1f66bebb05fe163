package role

import "testing"

func TestIncludes(t *testing.T) {
	ascending := []string{"none", "query", "read", "write", "admin", "node"}
	for i, have := range ascending {
		for j, need := range ascending {
			if got := Parse(have).Includes(Parse(need)); got != (i >= j) {
				t.Errorf("%s includes %s: %v", have, need, got)
			}
		}
	}
}
