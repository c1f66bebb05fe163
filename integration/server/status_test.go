package server

import (
	"maps"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

func TestStatus(t *testing.T) {
	t.Parallel()
	s := harness.Serve(t, "jubaclassifier", harness.LinearConfig, "-t", "7", "-c", "3")
	status := harness.StatusOf(t, s)
	want := map[string]string{
		"PROGNAME": "jubaclassifier", "VERSION": "1.1.1", "type": "classifier", "timeout": "7", "threadnum": "3",
		"datadir": s.ModelDir, "logdir": "", "log_config": "", "is_standalone": "1", "update_count": "0",
		"last_saved": "0", "last_saved_path": "", "num_features": "0", "num_classes": "0", "storage": "local_storage",
	}
	for key, value := range want {
		if status[key] != value {
			t.Errorf("%s is %q, want %q", key, status[key], value)
		}
	}
	if len(status) < 38 {
		t.Errorf("%d keys, want at least 38: %q", len(status), slices.Sorted(maps.Keys(status)))
	}
	s.Stop(t)
}
