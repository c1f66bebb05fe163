package programs

import (
	"os"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/envtest"
)

func TestMain(m *testing.M) { os.Exit(envtest.Isolate(m).Run()) }
