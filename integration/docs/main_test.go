// Package docs runs the commands of the documentation, and checks its links and its map of the code.
package docs

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
