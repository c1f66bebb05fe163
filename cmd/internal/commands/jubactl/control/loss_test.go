package control

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/mpack/plain"
)

func TestWarningsOfLosses(t *testing.T) {
	agentWith := func(problem string) map[string][]byte {
		return map[string][]byte{statedir.MethodCheck: mpack.AppendRaw(nil, problem)}
	}
	for _, test := range []struct {
		name               string
		agent              map[string][]byte
		mixer, state, want string
	}{
		{"upgrade", agentWith(""), "linear_mixer", "", ""},
		{"unwritable", agentWith("read-only"), "linear_mixer", "/state", "read-only"},
		{"push mixer", agentWith(""), "skip_mixer", "", "skip_mixer"},
		{"original agent", nil, "linear_mixer", "", "Jubatus 1.1"},
		{"original agent with etcd", nil, "linear_mixer", "/state", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newCluster(t)
			c.Type = "stat"
			status := plain.Append(nil, map[string]map[string]string{"server": {"mixer": test.mixer, "state": test.state}})
			server := serve(t, map[string][]byte{"get_status": status})

			c.warnOfLosses(t.Context(), []step{{Server: server.id, Agent: serve(t, test.agent).id}})
			if got := c.log.String(); !strings.Contains(got, test.want) || test.want == "" && got != "" {
				t.Errorf("the log has %q, want %q", got, test.want)
			}
		})
	}
}
