package history

import (
	"testing"

	"github.com/jubatus/jubatus-go/internal/cluster/versions"
)

func TestOnlyTheNewVersionIsSpreading(t *testing.T) {
	entries := []versions.Entry{{Version: versions.Version{Number: 1}}, {Version: versions.Version{Number: 2}}}
	var h history
	h.spreading.Store(2)

	for listed, want := range []bool{false, false, true} {
		if got := h.spreadsLast(entries[:listed]); got != want {
			t.Errorf("with %d listed versions: %v, want %v", listed, got, want)
		}
	}
}
