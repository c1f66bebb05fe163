package cluster

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The two configurations together exceed a request of etcd.
func TestRestoreWideModels(t *testing.T) {
	need.System(t)
	t.Parallel()
	m, names := harness.StartLocalMachine(t), []string{"a", "b"}
	for _, name := range names {
		config := harness.WriteFile(t, "config.json", harness.RecommendedConfig("classifier")+strings.Repeat(" ", 800_000))
		harness.ExpectOutput(t, 0, "answers", "model", "create", name, "--type", "classifier", "--config", config, "--keep_for", "0")
		m.Answers(t, "/v1/"+name+"/train", `[["before", {"x": 1}]]`, http.StatusOK, "1")
	}
	backup := filepath.Join(t.TempDir(), "backup.tar")
	harness.ExpectOutput(t, 0, "saved", "cluster", "backup", backup)
	m.Answers(t, "/v1/a/train", `[["after", {"x": 1}]]`, http.StatusOK, "1")

	harness.ExpectOutput(t, 0, "b answers with the model of the backup", "cluster", "restore", "--force", "--wait", "50", backup)
	for _, name := range names {
		m.Answers(t, "/v1/"+name+"/get_labels", "[]", http.StatusOK, `{"before":1}`)
	}
}
