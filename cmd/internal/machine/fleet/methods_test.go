package fleet

import (
	"testing"

	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
)

func TestNGramsNeedUpgradedMachines(t *testing.T) {
	const plain = `{"edition": 3, "method": "adaptive", "columns": {"t": "text"}}`
	const ngrams = `{"edition": 3, "method": "adaptive", "columns": {"t": {"kind": "text", "ngrams": true}}}`
	for _, c := range []struct {
		release, config string
		refused         bool
	}{{"1.7.0", ngrams, true}, {"1.7.0", plain, false}, {"1.8.0", ngrams, false}} {
		machines := []wanted.Machine{{Name: "a", Release: "1.8.0"}, {Name: "b", Release: c.release}}
		if err := CheckEdition(machines, c.config); (err != nil) != c.refused {
			t.Errorf("%s with %s: %v", c.release, c.config, err)
		}
	}
}
