package etcd

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The first attempt of a call can end while it waits for a login, before it has sent anything.
func TestCreateAfterASlowLogin(t *testing.T) {
	need.Long(t)
	t.Parallel()
	for name, kind := range map[string]coord.Kind{"ephemeral": coord.Ephemeral, "sequential": coord.Sequential} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := &doorman{delay: firstAttempt + time.Second}
			m := d.start(t)
			m.requireLogin(t)
			c, err := Open(t.Context(), Config{
				Endpoints: []string{m.client}, User: "root", Password: "secret", SessionTimeout: time.Minute, Logger: quiet(),
			})
			succeeds(t)(c, err)
			defer c.Close()

			c.endpoints.login.reject(c.endpoints.login.present()) // as after any call that has timed out
			path, err := c.Create(t.Context(), "/jubatus/wlock_", nil, kind)
			if err != nil {
				t.Fatal(err)
			}
			node, err := c.Get(t.Context(), path)
			if err != nil || node.Owner != c.Session().ID {
				t.Errorf("the owner is %q, want the session %q (%v)", node.Owner, c.Session().ID, err)
			}
		})
	}
}
