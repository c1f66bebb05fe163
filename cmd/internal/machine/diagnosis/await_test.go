package diagnosis

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/progress"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/visor"
)

// What a command writes to a pipe does not depend on how long it waits. Its error says for what.
func TestWaitingIsSilentInAPipe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var pipe strings.Builder
		err := Waiter{Progress: progress.Writer(&pipe), Warnings: &pipe}.Until(ctx, "not ready", func(bool) (string, error) { return "starting servers", nil })
		if pipe.Len() > 0 || err == nil || !strings.HasPrefix(err.Error(), "not ready: starting servers") {
			t.Errorf("it writes %q, and returns %v", &pipe, err)
		}
	})
}

func TestLoadNamesTheServerThatItWaitsFor(t *testing.T) {
	var o Observation
	o.Model.Source = &wanted.Source{Replace: true}
	o.children = make([]visor.Child, 1)
	o.children[0].ID = "127.0.0.2_9200"
	if what, lasting := o.obstacle(); what != "waiting for the server at 127.0.0.2:9200" || lasting {
		t.Errorf("with a server that starts: %q, %v", what, lasting)
	}

	o.children[0].State = visor.Failed
	o.children[0].Error = "damaged"
	if what, lasting := o.obstacle(); what != "the server 127.0.0.2_9200 does not start: damaged" || !lasting {
		t.Errorf("with a server that fails: %q, %v", what, lasting)
	}
}
