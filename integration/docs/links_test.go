package docs

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

var (
	linkTargets    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	pictureTargets = regexp.MustCompile(`src(?:set)?="([^"]+)"`)
	codeSpans      = regexp.MustCompile("`([^`\n]+)`")
	headings       = regexp.MustCompile(`(?m)^#+ (.*)$`)
	codeBlocks     = regexp.MustCompile("(?ms)^```.*?^```$")
	sourcePaths    = regexp.MustCompile(`^[\w./-]+$`)
)

// Every relative link in the documentation leads to a file and, if it names one,
// to a heading. So does every path of a source file or package.
func TestDocumentationLinks(t *testing.T) {
	t.Parallel()
	for _, page := range allPages(t) {
		text := codeBlocks.ReplaceAllString(harness.ReadFile(t, page), "")
		links := append(linkTargets.FindAllStringSubmatch(text, -1), pictureTargets.FindAllStringSubmatch(text, -1)...)
		for _, link := range links {
			if strings.Contains(link[1], "://") {
				continue
			}
			name, heading, _ := strings.Cut(link[1], "#")
			target := page
			if name != "" {
				target = path.Join(path.Dir(page), name)
			}
			if !exists(t, target) {
				t.Errorf("%s: the link %s leads to no file", page, link[1])
			} else if heading != "" && !slices.Contains(anchors(harness.ReadFile(t, target)), heading) {
				t.Errorf("%s: the link %s leads to no heading", page, link[1])
			}
		}
		for _, span := range codeSpans.FindAllStringSubmatch(text, -1) {
			if name := span[1]; isSource(name) && !exists(t, name) {
				t.Errorf("%s: there is no %s", page, name)
			}
		}
	}
}

// allPages returns the paths of all pages.
func allPages(t *testing.T) []string {
	t.Helper()
	pages := []string{"README.md", "CHANGELOG.md", "CONTRIBUTING.md", ".github/SECURITY.md", "integration/compat/testdata/README.md"}
	err := fs.WalkDir(os.DirFS(harness.Path(".")), "docs", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".md" {
			pages = append(pages, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

func exists(t *testing.T, name string) bool {
	t.Helper()
	_, err := os.Stat(harness.Path(name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return err == nil
}

// isSource reports whether a word is a path in one of the folders with source
// code.
func isSource(word string) bool {
	folder, _, deep := strings.Cut(word, "/")
	return deep && sourcePaths.MatchString(word) && slices.Contains([]string{
		"cmd", "coord", "docs", "integration", "internal", "learner", "proxy", "rpc", "visor",
	}, folder)
}

// anchors returns the anchors of a page's headings, as GitHub forms them.
func anchors(page string) []string {
	var all []string
	for _, heading := range headings.FindAllStringSubmatch(codeBlocks.ReplaceAllString(page, ""), -1) {
		anchor := strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case strings.ContainsRune("`'\".,:;!?()/&*+=<>[]{}", r):
				return -1
			}
			return r
		}, strings.ToLower(heading[1]))
		all = append(all, anchor)
	}
	return all
}
