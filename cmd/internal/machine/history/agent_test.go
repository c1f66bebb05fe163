package history

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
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

func TestWorkerRestsWhileOtherModelsChange(t *testing.T) {
	w := &worker{rest: time.Now().Add(time.Hour)}
	for _, step := range []struct {
		last uint64
		want bool
	}{{1, true}, {1, false}, {2, true}, {2, false}} {
		var m Model
		m.Versions.Last = step.last
		if got := w.begin(new(wanted.Record), m); got != step.want {
			t.Errorf("with version %d, begin is %v", step.last, got)
		}
		w.busy.Store(false)
	}
}
