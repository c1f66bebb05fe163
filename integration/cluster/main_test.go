// Package cluster tests servers, proxies and agents together, on the embedded etcd and on ZooKeeper.
package cluster

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
