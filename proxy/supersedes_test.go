package proxy

import (
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// The roster gets an owner's new address only when its earlier session has ended, after the ring's last version.
func TestNewAddressSupersedes(t *testing.T) {
	s := manifest.Server{Identity: coord.Identity{Host: "10.0.0.1", Port: 1}, ID: "a", Disk: true}
	before := manifest.Manifest{Revision: 1}.Admit(s, nil).Found(2)
	s.Identity.Host = "10.0.0.2"
	after := before.Admit(s, nil)
	after.Revision++
	if a, b := before.Placement(), after.Placement(); a.Stamp != b.Stamp || !isNewerPlacement(b, a) || isNewerPlacement(a, b) || isNewerPlacement(b, b) {
		t.Errorf("%v and %v are in the wrong order", a.Stamp, b.Stamp)
	}
}
