package learn

import (
	"os"
	"runtime/debug"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/envtest"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(300) // the heap is small, so collections would be frequent
	os.Exit(envtest.Isolate(m).Run())
}
