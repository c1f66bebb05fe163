package docs

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// codeBlock is a fenced block of a page.
type codeBlock struct {
	file     string // The reader is told to save the block under this name, if it is not empty.
	comment  string // This comment precedes the block, and says how to test it.
	language string
	text     string
}

var blockPattern = regexp.MustCompile("(?ms)(?:as `([\\w.]+)`:\n\n|^<!-- ([^\n]*) -->\n)?^```(\\w*)\n(.*?)^```$")

func blocksOf(page string) []codeBlock {
	var blocks []codeBlock
	for _, match := range blockPattern.FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, codeBlock{file: match[1], comment: match[2], language: match[3], text: match[4]})
	}
	return blocks
}

// All commands of the start and the guides work when they are typed in order, and print what these pages show.
// The steps for removing Jubatus come last, and leave nothing behind.
func TestManual(t *testing.T) {
	need.System(t)
	need.Shell(t)
	need.Tools(t, "python3", "node")
	t.Parallel()
	if !harness.OwnNetwork(t) { // the default ports are free there
		return
	}
	user := newReader(t)

	pages := manualPages(t)
	installation, removal, found := strings.Cut(pages[0], "\n## Remove\n")
	if !found {
		t.Fatal("the first page does not say how to remove Jubatus")
	}
	pages[0] = installation
	for _, page := range pages {
		follow(t, user, page)
	}
	user.Enter(t, "tar -tf backups/day-?.tar") // The line for cron has written this backup.

	user.Dir = user.Home // The removal deletes the folder for the examples.
	follow(t, user, removal)
	if left := user.Enter(t, "find . ! -type d ! -name .curlrc"); left != "" {
		t.Errorf("these files are left after the removal:\n%s", left)
	}
}

// manualPages returns the texts of the start and the guides, in the order of the table of contents.
func manualPages(t *testing.T) []string {
	t.Helper()
	contents := harness.ReadFile(t, "docs/README.md")
	var pages []string
	for _, link := range regexp.MustCompile(`\(((?:start|guides)/[^#)]+)\)`).FindAllStringSubmatch(contents, -1) {
		pages = append(pages, harness.ReadFile(t, "docs/"+link[1]))
	}

	start, _ := filepath.Glob(harness.Path("docs/start/*.md")) // The patterns are valid.
	guides, _ := filepath.Glob(harness.Path("docs/guides/*.md"))
	if files := len(start) + len(guides); files == 0 || len(pages) != files {
		t.Fatalf("the table of contents lists %d of %d pages", len(pages), files)
	}
	return pages
}

// follow saves the files of a page, and enters its commands.
func follow(t *testing.T, user *harness.ManualReader, page string) {
	t.Helper()
	for _, block := range blocksOf(page) {
		switch {
		case block.file != "":
			user.Save(t, block.file, block.text)
		case strings.HasPrefix(block.comment, notRun):
		case block.language == "console":
			play(t, user, block)
		case block.language == "crontab":
			// cron leaves out the five fields of the schedule, and the backslash before a percent sign.
			command := strings.SplitN(block.text, " ", 6)[5]
			user.Enter(t, strings.ReplaceAll(command, `\%`, "%"))
		case block.language != "json" && block.language != "text" && block.language != "yaml":
			t.Errorf("this block cannot be run:\n%s", block.text)
		}
	}
}

// play enters the commands of a console block, and compares their exit codes and outputs.
func play(t *testing.T, user *harness.ManualReader, block codeBlock) {
	t.Helper()
	for _, step := range stepsOf(block.text) {
		printed, err := user.Try(t, inTerminal(t, step.command))
		var exit *exec.ExitError
		exitedWithOne := errors.As(err, &exit) && exit.ExitCode() == 1
		asShown := err == nil
		if block.comment == exitsWithOne {
			asShown = exitedWithOne
		}
		if !asShown {
			t.Fatalf("%s ends with the error %v:\n%s", step.command, err, printed)
		}

		printed = strings.ReplaceAll(printed, user.Home, "/home/user")
		if !sameOutput(printed, step.output, block.comment) {
			t.Errorf("%s\nsays\n%s\nwant\n%s", step.command, printed, step.output)
		}
	}
}

// newReader returns a reader who has installed the program and prepared the folder for the examples.
// All the reader's processes are killed after the test.
func newReader(t *testing.T) *harness.ManualReader {
	t.Helper()
	harness.RunTool(t, "ip", "link", "add", "jubatus0", "type", "veth", "peer", "name", "jubatus1")
	harness.RunTool(t, "ip", "addr", "add", "192.168.0.11/24", "dev", "jubatus0")
	harness.RunTool(t, "ip", "link", "set", "jubatus0", "up")
	harness.RunTool(t, "ip", "link", "set", "jubatus1", "up")

	home := t.TempDir()
	r := &harness.ManualReader{Home: home, Dir: home, Bin: filepath.Join(home, "go", "bin")}
	r.Save(t, ".curlrc", "silent\nshow-error\n") // In a terminal, curl shows no progress either.
	r.Enter(t, "mkdir -p go/bin tour && ln -s "+shell.Quote(harness.Binary(t))+" go/bin/jubatus")
	r.Enter(t, "cd "+shell.Quote(harness.Path("docs"))+" && cp -R iris.csv tickets.csv monitoring ~/tour")
	r.Dir = filepath.Join(home, "tour")

	own := harness.Namespace(os.Getpid())
	t.Cleanup(func() { // before home is removed, in which the servers write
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
			log, _ := os.ReadFile(filepath.Join(home, ".local/state/jubatus/up/log"))
			t.Logf("the log of jubatus up:\n%s", log[max(0, len(log)-6000):])
		}
	})
	return r
}
