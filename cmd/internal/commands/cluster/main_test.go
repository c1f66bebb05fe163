package cluster

import (
	"os"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/envtest"
)

func TestMain(m *testing.M) { os.Exit(envtest.Isolate(m).Run()) }
