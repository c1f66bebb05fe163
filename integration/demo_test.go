package integration

import (
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// Someone who has never seen the page opens the one that "jubatus demo --keep"
// prints, teaches it a label, and sees which server was killed.
func TestDemo(t *testing.T) {
	t.Parallel()
	browser := browse(t)
	demo := exec.CommandContext(t.Context(), binary(t), "demo", "--keep")
	demo.Env = append(demo.Environ(), "TMPDIR="+t.TempDir())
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
	})
	page := regexp.MustCompile(`http://\S+/`).FindString(text)
	if err != nil || len(pids) != 4 || page == "" {
		t.Fatalf("%v\n%s", err, text)
	}

	p := open(t, browser, page, "light", 1280, 900)
	p.says(t, ".health", "3 servers, all well")
	p.says(t, ".known", "weather")
	p.press(t, "the parrot sails the sea") // without a click: the box has the focus
	p.says(t, "h1", "Looks like ")
	p.says(t, ".answer .sub", "Probability: ")
	p.tabTo(t, "#said")
	p.press(t, "pirates"+kb.Enter)
	p.says(t, "h1", "Looks like pirates")

	evaluate[bool](t, p, "(location.hash = 'model', true)")
	p.says(t, "h1", "% right")

	victim := regexp.MustCompile(`(\S+)   kill -9 ` + strconv.Itoa(pids[2])).FindStringSubmatch(text)
	if victim == nil {
		t.Fatal(text)
	}
	if err := syscall.Kill(pids[2], syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	p.says(t, ".health", "1 of 3 servers away")
	evaluate[bool](t, p, "(location.hash = 'cluster', true)")
	p.says(t, "h1", victim[1]+" does not answer")
}
