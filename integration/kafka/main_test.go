// Package kafka tests learning from topics while consumers, servers and brokers fail.
package kafka

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
