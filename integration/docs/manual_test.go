package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
)

// otherMachines precedes a block whose commands need more than this machine.
const otherMachines = "<!-- needs other machines -->\n"

// manualBlocks matches a block's language and text, and the file name that the manual gives it, if any.
var manualBlocks = regexp.MustCompile("(?ms)(?:as `([\\w.]+)`:\n\n|" + otherMachines + ")?^```(\\w*)\n(.*?)^```$")

// All commands of the manual work when they are typed in order, and print what it shows.
func TestManual(t *testing.T) {
	need.System(t)
	need.Shell(t)
	need.Tools(t, "python3")
	t.Parallel()
	if !harness.OwnNetwork(t) { // the default ports are free there
		return
	}
	user := newReader(t, harness.Links(t))
	user.Save(t, "iris.csv", string(docs.Iris))
	chapters, err := filepath.Glob(harness.Path("docs/manual/*.md"))
	if err != nil || len(chapters) == 0 {
		t.Fatalf("%d chapters, %v", len(chapters), err)
	}
	for _, chapter := range chapters {
		for _, block := range manualBlocks.FindAllStringSubmatch(harness.ReadFile(t, "docs/manual/"+filepath.Base(chapter)), -1) {
			switch file, language, text := block[1], block[2], block[3]; {
			case file != "":
				user.Save(t, file, text)
			case language == "json" || language == "text":
			case language != "console":
				t.Errorf("%s has a block that cannot be run:\n%s", chapter, text)
			case !strings.HasPrefix(block[0], otherMachines):
				user.Play(t, text)
			}
		}
	}
}

// newReader returns a reader whose programs are in bin. All its processes are killed after the test.
func newReader(t *testing.T, bin string) *harness.ManualReader {
	t.Helper()
	harness.RunTool(t, "ip", "link", "add", "jubatus0", "type", "veth", "peer", "name", "jubatus1")
	harness.RunTool(t, "ip", "addr", "add", "192.168.0.11/24", "dev", "jubatus0")
	harness.RunTool(t, "ip", "link", "set", "jubatus0", "up")
	harness.RunTool(t, "ip", "link", "set", "jubatus1", "up")
	r := &harness.ManualReader{Dir: t.TempDir(), Bin: bin}
	r.Save(t, ".curlrc", "silent\nshow-error\n")
	own := harness.Namespace(os.Getpid())
	t.Cleanup(func() { // before dir is removed, in which the servers write
		poll.Until(t, "the servers have ended", func() bool {
			left := 0
			for _, pid := range harness.AllProcesses(t) {
				if pid != os.Getpid() && harness.Namespace(pid) == own {
					_ = syscall.Kill(pid, syscall.SIGKILL)
					left++
				}
			}
			return left == 0
		})
		if t.Failed() {
			log, _ := os.ReadFile(filepath.Join(r.Dir, "jubatus/up/log"))
			t.Logf("the log of jubatus up:\n%s", log[max(0, len(log)-6000):])
		}
	})
	return r
}
