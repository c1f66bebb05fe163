// Package listtest compares what the programs offer, such as flags, with a committed
// list that may only grow.
package listtest

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
)

var appendNew = flag.Bool("append", false, "append new lines to the lists of flags, routes and other public names")

// Read returns the lines of a list, without comments.
func Read(t testing.TB, path string) []string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return line == "" || line[0] == '#' })
}

// Check fails the test unless offered has the lines of the list at path, in any order.
// With the flag -append, it adds new lines to the list. It never removes one.
func Check(t testing.TB, path string, offered []string) {
	t.Helper()
	listed := Read(t, path)
	if gone := without(listed, offered); len(gone) > 0 {
		t.Errorf("these lines of %s were removed or changed, which breaks existing users:\n%s", path, strings.Join(gone, "\n"))
	}
	added := strings.Join(without(offered, listed), "\n")
	switch {
	case added == "":
	case *appendNew && !t.Failed():
		text, err := os.ReadFile(path)
		if err == nil {
			err = os.WriteFile(path, append(text, added+"\n"...), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("these lines are missing in %s:\n%s\nAll later releases must keep them. To add them, run in this package: go test -run '^%s$' -append",
			path, added, t.Name())
	}
}

// without returns the lines of a that b lacks, sorted and without duplicates.
func without(a, b []string) []string {
	set := map[string]bool{}
	for _, line := range b {
		set[line] = true
	}
	return slices.Compact(slices.DeleteFunc(slices.Sorted(slices.Values(a)), func(line string) bool { return set[line] }))
}
