// Package bench measures the time and memory of the program. A benchmark that shares its scenario with a test
// is beside that test.
package bench

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
