package up

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/access/token"
)

// gateway answers get_proxy_status.
type gateway func() map[string]string

func (g gateway) ProxyStatus(context.Context, string) (map[string]string, error) { return g(), nil }

func TestANewTokenIsAwaited(t *testing.T) {
	const never = time.Hour
	for name, test := range map[string]struct {
		learns, want time.Duration
	}{
		"at once":      {0, 0},
		"a slow agent": {2 * time.Second, 2 * time.Second},
		"a hung disk":  {never, spreadLimit},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := coordtest.NewFake().Open()
				defer c.Close()
				gateways := coord.ProxiesPath(activity.Gateway)
				if err := coord.CreateDirs(t.Context(), c, coord.Root, coord.Proxies, gateways, gateways+"/192.0.2.1_9197"); err != nil {
					t.Fatal(err)
				}

				began := time.Now()
				awaitTokens(t.Context(), c, gateway(func() map[string]string {
					if time.Since(began) < test.learns {
						return map[string]string{token.DigestKey: "outdated"}
					}
					return map[string]string{token.DigestKey: token.Digest(nil)}
				}))
				if took := time.Since(began); took != test.want {
					t.Errorf("it takes %v, want %v", took, test.want)
				}
			})
		})
	}
}
