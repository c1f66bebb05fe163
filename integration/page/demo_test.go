package page

import (
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// "jubatus demo --keep" survives the loss of its leader, and prints commands and a page that work.
func TestDemo(t *testing.T) {
	need.CI(t)
	t.Parallel()
	demo := exec.CommandContext(t.Context(), harness.Binary(t), "demo", "--keep")
	demo.Env = append(demo.Environ(), "TMPDIR="+t.TempDir(), "ETCDCTL_ENDPOINTS=127.0.0.1:1")
	out, err := demo.CombinedOutput()
	text := string(out)
	var pids []int
	if stop := regexp.MustCompile(`(?m)^  kill ([\d ]+) `).FindStringSubmatch(text); stop != nil {
		for _, field := range strings.Fields(stop[1]) {
			pid, err := strconv.Atoi(field)
			if err != nil {
				t.Fatal(err)
			}
			pids = append(pids, pid)
		}
	}
	t.Cleanup(func() {
		for _, pid := range pids {
			_ = syscall.Kill(pid, syscall.SIGKILL) // one has been killed already
		}
		for _, member := range demoMember.FindAllStringSubmatch(text, -1) { // before its directory is removed
			poll.Until(t, "the member has ended", func() bool { return portIsFree(member[1]) })
		}
	})
	page := regexp.MustCompile(`http://\S+/`).FindString(text)
	if err != nil || len(pids) != 6 || page == "" {
		t.Fatalf("%v\n%s", err, text)
	}
	if !regexp.MustCompile(`(?s)kill -9 \d+ \d+ \d+.*rm -r .*is the new leader.*nothing was lost`).MatchString(text) {
		t.Errorf("there is no failover in\n%s", text)
	}
	t.Run("Etcdctl", func(t *testing.T) {
		need.Tools(t, "sh", "env", "etcdctl")
		shell := exec.CommandContext(t.Context(), "sh", "-ec", strings.Join(regexp.MustCompile(`.* etcdctl .*`).FindAllString(text, -1), "\n"))
		shell.Env = demo.Env
		out, err := shell.CombinedOutput()
		for part, want := range map[string]int{" started ": 3, " true ": 1, "/demo/actives/": 3} {
			if got := strings.Count(string(out), part); err != nil || got != want {
				t.Errorf("%v; %q occurs %d times, want %d:\n%s", err, part, got, want, out)
			}
		}
	})
	t.Run("Closed", func(t *testing.T) { expectClosed(t, page) })
	t.Run("Page", func(t *testing.T) { useDemoPage(t, page, text, pids) })
}

var demoMember = regexp.MustCompile(`etcd member (127\S+)`)

// expectClosed checks that the demo's server gives no role to a caller whose account it cannot know.
func expectClosed(t *testing.T, page string) {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, page+"v1/get_labels", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("X-Forwarded-For", "192.0.2.1")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusUnauthorized {
		t.Errorf("a forwarded call gets %s", response.Status)
	}
}

func portIsFree(addr string) bool {
	l, err := net.Listen("tcp", addr)
	return err == nil && l.Close() == nil
}

// After Ctrl-C, the demo leaves no process and no file.
func TestDemoInterrupted(t *testing.T) {
	need.System(t)
	t.Parallel()
	dir := t.TempDir()
	harness.Setenv(t, "TMPDIR="+dir)
	demo := harness.Launch(t, "jubatus", "demo")
	poll.Until(t, "the cluster runs", func() bool { return strings.Contains(demo.Out.String(), "supervisors") })
	harness.Signal(t, &harness.Server{Program: demo}, syscall.SIGINT)
	demo.Exit(t)
	text := demo.Out.String()
	for _, port := range regexp.MustCompile(`127.0.0.1[:_](\d+)`).FindAllStringSubmatch(text, -1) {
		if !portIsFree("127.0.0.1:" + port[1]) {
			t.Errorf("a process is left at %s", port[0])
		}
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 || !strings.Contains(text, "interrupted") {
		t.Errorf("the files %v are left after\n%s", left, text)
	}
}

// useDemoPage acts as someone who has never seen the page, teaches it a label, and sees which server was killed.
func useDemoPage(t *testing.T, page, text string, pids []int) {
	p := harness.OpenTab(t, harness.StartBrowser(t), page, "light", 1280, 900)
	p.Says(t, ".health", "3 servers, all well")
	p.Says(t, ".known", "weather")
	p.Press(t, "the parrot sails the sea") // without a click: the box has the focus
	p.Says(t, "h1", "Looks like ")
	p.Says(t, ".answer .sub", "Probability: ")
	p.TabTo(t, "#said")
	p.Press(t, "pirates"+kb.Enter)
	p.Says(t, "h1", "Looks like pirates")

	harness.Evaluate[bool](t, p, "(location.hash = 'model', true)")
	p.Says(t, "h1", "% right")

	victim := regexp.MustCompile(`(\S+)   kill -9 ` + strconv.Itoa(pids[2])).FindStringSubmatch(text)
	if victim == nil {
		t.Fatal(text)
	}
	p.Tolerate("/get_status") // which needs all servers, and may overlap with the kill
	if err := syscall.Kill(pids[2], syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	p.Says(t, ".health", "1 of 3 servers away")
	harness.Evaluate[bool](t, p, "(location.hash = 'cluster', true)")
	p.Says(t, ".sub", victim[1]+" does not answer")
}
