package learner

import (
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// A server undoes an edit, but not what a command has written while the server had no session.
func TestPinnedKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, service, log := t.Context(), coordtest.NewFake(), slog.New(slog.DiscardHandler)
		c, other := service.Open(), service.Open()
		defer c.Close()
		defer other.Close()
		presence := coord.NewPresence(c, log)
		defer presence.Close(ctx)
		_, err := other.Create(ctx, "/config", []byte("used"), coord.Persistent)
		if err = errors.Join(err, presence.Add(ctx, "/server", nil)); err != nil {
			t.Fatal(err)
		}
		key := &editProtectedKey{c: c, log: log, path: "/config", value: "used", serverEntryPath: "/server"}
		defer wait.Go(ctx, key.run)()
		settles := func(edit error, want string) {
			t.Helper()
			time.Sleep(time.Minute)
			if node, err := other.Get(ctx, "/config"); edit != nil || string(node.Data) != want {
				t.Fatalf("the key has %q, want %q: %v", node.Data, want, errors.Join(edit, err))
			}
		}
		settles(nil, "used")
		settles(other.Delete(ctx, "/config"), "used")
		c.Expire()
		settles(nil, "used")
		_, err = other.Set(ctx, "/config", []byte("edited"))
		settles(err, "used")

		c.Cut()
		c.Expire()
		_, err = other.Set(ctx, "/config", []byte("next"))
		c.Heal()
		settles(err, "next")
	})
}
