package handover

import (
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

func TestMayDouble(t *testing.T) {
	upgraded := func(s manifest.Server) manifest.Server {
		s.Release = "1.10.0"
		return s
	}
	both := manifest.Servers{upgraded(peerB), upgraded(peerC)}
	m := manifest.Manifest{}.Admit(both[0], both).Admit(both[1], both).Found(1)
	loading := m
	loading.Hold = "file"

	for name, test := range map[string]struct {
		manifest   manifest.Manifest
		registered manifest.Servers
		want       bool
	}{
		"all are upgraded":         {m, both, true},
		"a member is away":         {m, both[:1], false},
		"a member is not upgraded": {m, manifest.Servers{both[0], peerC}, false},
		"an old server is joining": {m, manifest.Servers{both[0], both[1], peer("D")}, false},
		"a file is being loaded":   {loading, both, false},
	} {
		if got := mayDouble(test.manifest, test.registered); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
