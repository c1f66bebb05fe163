package diagnosis

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/progress"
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
