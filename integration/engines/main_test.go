// Package engines tests what each engine learns, alone and in a cluster, and replays the original's recorded calls.
package engines

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
