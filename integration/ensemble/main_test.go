// Package ensemble tests coordination while members change, links fail and data is damaged.
package ensemble

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
