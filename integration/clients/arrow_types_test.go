package clients

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// Each type of Arrow gets the same answers from a Parquet file and from Python.
func TestPythonArrowTypes(t *testing.T) {
	need.System(t)
	t.Parallel()
	if out, err := harness.CurrentPython(t, "python/arrow_types.py").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
