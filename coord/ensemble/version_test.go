package ensemble

import (
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/version"
)

// All releases so far embed one minor version of etcd, and their upgrades rely on that.
func TestMinorVersionOfEtcd(t *testing.T) {
	const released = "3.7"
	if !strings.HasPrefix(version.Version, released+".") {
		t.Errorf("etcd is %s instead of %s. That affects upgrades and going back: follow \"A new version of etcd\" in CONTRIBUTING.md",
			version.Version, released)
	}
}
