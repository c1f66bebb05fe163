// Package clients tests the clients in other languages. Their scripts are in ../python and ../npm.
package clients

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
