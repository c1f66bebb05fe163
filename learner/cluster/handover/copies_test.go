package handover

import (
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

func TestMayDouble(t *testing.T) {
	both := manifest.Servers{peerB, peerC}
	m := manifest.Manifest{}.Admit(both[0], both).Admit(both[1], both).Found(1)
	loading := m
	loading.Hold = "file"

	for name, test := range map[string]struct {
		manifest   manifest.Manifest
		registered manifest.Servers
		want       bool
	}{
		"all members run":        {m, both, true},
		"a member is away":       {m, both[:1], false},
		"a file is being loaded": {loading, both, false},
	} {
		if got := mayDouble(test.manifest, test.registered); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
