package clients

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// A client from OpenAPI Generator calls a cluster with TLS and a token.
func TestJavaRecipe(t *testing.T) {
	need.Torture(t)
	need.Tools(t, "java", "mvn")
	s := harness.StartLocalMachine(t)

	out := followRecipe(t, strings.ReplaceAll(harness.ReadFile(t, "docs/java.md"), "localhost:9197", s.Gateway))
	if !strings.Contains(out, "lunch is ham\n") {
		t.Errorf("the recipe prints:\n%s", out)
	}
}

// onlyMavenCentral keeps Spark from asking other repositories for its Kafka connector.
const onlyMavenCentral = `<ivysettings>
  <settings defaultResolver="central"/>
  <resolvers><ibiblio name="central" m2compatible="true"/></resolvers>
</ivysettings>`

// Spark trains a cluster through Parquet and through a topic, and scores a frame in its tasks.
func TestSparkRecipe(t *testing.T) {
	need.Torture(t)
	need.Tools(t, "java", "python3")
	packages := need.File(t, "rpc/python") + ":" + need.Downloaded(t, "pyspark-4.3.0")
	s := harness.StartLocalMachine(t)
	brokers := kafkatest.Start(t)
	brokers.NamedTopic(t, "orders", 2)

	_, section, _ := strings.Cut(harness.ReadFile(t, "docs/python.md"), "\n## Spark\n")
	section, _, _ = strings.Cut(section, "\n## ")
	section = strings.NewReplacer("localhost:9197", s.Gateway, "localhost:9092", brokers.Addr).Replace(section)
	out := followRecipe(t, section, "PYTHONPATH="+packages, "PYTHONDONTWRITEBYTECODE=1", "SPARK_LOCAL_IP=127.0.0.1",
		"PYSPARK_SUBMIT_ARGS=--conf spark.jars.ivySettings="+harness.WriteFile(t, "ivy.xml", onlyMavenCentral)+" pyspark-shell")

	score := regexp.MustCompile(`(\d+) of 4000 are right`).FindStringSubmatch(out)
	if score == nil {
		t.Fatalf("the recipe prints:\n%s", out)
	}
	t.Log(score[0])
	if right, _ := strconv.Atoi(score[1]); right < 3800 {
		t.Error("want at least 3800")
	}

	poll.Until(t, "each row is learned once from Parquet and once from the topic", func() bool {
		_, labels := s.Request("/v1/orders/get_labels", "")
		return strings.Contains(labels, `{"no":4800,"yes":3200}`)
	})
}

var savedFiles = regexp.MustCompile("(?s)ave this as `([^`]+)`.*?```\\w+\n(.*?)```")

// followRecipe saves the files that a text shows, runs its sh blocks as one script, and returns the output.
// Commands in the background end with the test.
func followRecipe(t *testing.T, text string, env ...string) string {
	t.Helper()
	need.Shell(t)
	dir := t.TempDir()
	for _, file := range savedFiles.FindAllStringSubmatch(text, -1) {
		if err := os.WriteFile(filepath.Join(dir, file[1]), []byte(file[2]), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	script := "exec >output 2>&1\n"
	for _, block := range harness.Snippets.FindAllStringSubmatch(text, -1) {
		if block[1] == "sh" {
			script += block[2]
		}
	}

	shell := exec.CommandContext(t.Context(), "bash", "-ec", script)
	shell.Dir = dir
	shell.Env = append(harness.Environment(t), "PATH="+harness.ShellLinks(t)+":"+os.Getenv("PATH"))
	shell.Env = append(shell.Env, env...)
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) }) // fails if none is left
	failure := shell.Wait()

	out, err := os.ReadFile(filepath.Join(dir, "output"))
	if failure != nil || err != nil {
		t.Fatalf("%v, %v\n%s", failure, err, out)
	}
	return string(out)
}
