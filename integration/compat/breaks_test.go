package compat

// This file reads the list of deliberate breaks, and compares it with what the guards in documented_test.go and
// programs_test.go find.

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const breaksFile = "testdata/breaks.txt"

// kinds are the first words of the names of promises. One test guards each kind.
var kinds = []string{"command", "option", "default", "method", "struct", "metric", "variable", "route", "go", "python"}

// deliberateBreak is an entry of breaksFile.
type deliberateBreak struct {
	promise string
	step    string // words from one of the changelog's upgrade steps
}

func readBreaks(t testing.TB) []deliberateBreak {
	t.Helper()
	breaks, err := parseBreaks(string(readFile(t, breaksFile)))
	check(t, err)
	return breaks
}

func parseBreaks(list string) (breaks []deliberateBreak, err error) {
	for _, line := range entries(list) {
		promise, step, _ := strings.Cut(line, " => ")
		if strings.TrimSpace(step) == "" || !slices.Contains(kinds, kindOf(promise)) {
			return nil, fmt.Errorf("%s has %q, want KIND NAME => STEP with one of the kinds %v", breaksFile, line, kinds)
		}
		breaks = append(breaks, deliberateBreak{promise, step})
	}
	return breaks, nil
}

func kindOf(promise string) string {
	kind, _, _ := strings.Cut(promise, " ")
	return kind
}

func TestBreaksHaveUpgradeSteps(t *testing.T) {
	t.Parallel()
	changelog := string(readFile(t, root, "CHANGELOG.md"))
	for _, b := range readBreaks(t) {
		if err := findStep(changelog, latest.number, b.step); err != nil {
			t.Errorf("%s: %v", b.promise, err)
		}
	}
}

var (
	nextHeading = regexp.MustCompile(`(?m)^#`)
	bullet      = regexp.MustCompile(`(?m)^\* .*(\n  .*)*`)
)

// findStep returns an error unless exactly one step for the upgrade from a release has some words.
func findStep(changelog, release, words string) error {
	heading := "### Upgrading from " + release
	_, rest, _ := strings.Cut(changelog, "\n"+heading+"\n")
	section := nextHeading.Split(rest, 2)[0]

	found := 0
	for _, step := range bullet.FindAllString(section, -1) {
		if strings.Contains(unwrap(step), unwrap(words)) {
			found++
		}
	}
	if found != 1 {
		return fmt.Errorf("%d steps below %q in CHANGELOG.md have the words %q, want one", found, heading, words)
	}
	return nil
}

func unwrap(text string) string { return strings.Join(strings.Fields(text), " ") }

// promises are what the latest release's user docs show, by name. The value is nil if the promise is kept.
type promises map[string]error

var errGone = errors.New("it no longer exists")

// keptIf adds a promise that is kept if something exists.
func (p promises) keptIf(exists bool, name string) {
	p[name] = errGone
	if exists {
		p[name] = nil
	}
}

// keptIfEqual adds a promise that something stays as the release has described it. got is empty if it is gone.
func (p promises) keptIfEqual(got, want, name string) {
	p.keptIf(got != "", name)
	if got != "" && got != want {
		p[name] = fmt.Errorf("it was %s, and is %s", want, got)
	}
}

// expect fails unless the broken promises of a kind are those in breaksFile. The docs show at least some number of that kind,
// so fewer mean that the test no longer understands the docs.
func (p promises) expect(t *testing.T, kind string, least int) {
	t.Helper()
	for _, fault := range p.faults(kind, least, readBreaks(t)) {
		t.Error(fault)
	}
}

func (p promises) faults(kind string, least int, breaks []deliberateBreak) (faults []string) {
	listed := map[string]bool{}
	for _, b := range breaks {
		listed[b.promise] = true
		if kindOf(b.promise) == kind && p[b.promise] == nil {
			faults = append(faults, fmt.Sprintf("%s is not broken: delete its entry in %s", b.promise, breaksFile))
		}
	}

	found := 0
	for _, name := range slices.Sorted(maps.Keys(p)) {
		if kindOf(name) != kind {
			continue
		}
		found++
		if p[name] != nil && !listed[name] {
			faults = append(faults, fmt.Sprintf("%s is broken: %v\nIf users gain from that, add it to %s", name, p[name], breaksFile))
		}
	}
	if found < least {
		faults = append(faults, fmt.Sprintf("found %d of the kind %q in the release's docs, want at least %d", found, kind, least))
	}
	return faults
}

func TestListOfBreaks(t *testing.T) {
	t.Parallel()
	found := promises{"metric kept": nil, "metric gone": errGone, "route gone": errGone}
	for _, c := range []struct {
		list  string
		least int
		want  string // the beginning of the only fault, if there is one
	}{
		{"# a comment\nmetric gone => step\n", 2, ""},
		{"route gone => step\n", 2, "metric gone is broken"},
		{"metric gone => step\nmetric kept => step\n", 2, "metric kept is not broken"},
		{"metric gone => step\nmetric unknown => step\n", 2, "metric unknown is not broken"},
		{"metric gone => step\n", 3, "found 2 of"},
	} {
		breaks, err := parseBreaks(c.list)
		check(t, err)
		got := found.faults("metric", c.least, breaks)
		if len(got) != min(len(c.want), 1) || !strings.HasPrefix(strings.Join(got, ""), c.want) {
			t.Errorf("%q has the faults %q, want %q", c.list, got, c.want)
		}
	}

	for _, line := range []string{"metric gone", "metric gone =>  ", "metrics gone => step"} {
		if _, err := parseBreaks(line); err == nil {
			t.Errorf("%q is accepted", line)
		}
	}
}

func TestFindStep(t *testing.T) {
	t.Parallel()
	const changelog = `# Changelog

### Upgrading from 2.1.0

Read these notes.

* Pass the
  encoding.
* Pass the dates.

### Upgrading from 2.0.0

* Stop all nodes.
`
	for words, want := range map[string]bool{
		"Pass the encoding": true, "the dates": true, "Pass the": false, "Stop all nodes": false, "Read these notes": false,
	} {
		if err := findStep(changelog, "2.1.0", words); (err == nil) != want {
			t.Errorf("%q: got %v, want found = %v", words, err, want)
		}
	}
}
