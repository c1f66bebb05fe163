// Package machines tests clusters of "jubatus up" whose machines join, fail, degrade and leave.
package machines

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
