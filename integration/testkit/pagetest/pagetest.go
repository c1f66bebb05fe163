// Package pagetest keeps generated pages of the documentation current.
package pagetest

import (
	"flag"
	"os"
	"testing"
)

var update = flag.Bool("update", false, "write the generated pages of the documentation")

// Check fails the test unless the file at path has the text, after a line that marks it as
// generated from a source. With the flag -update, it writes the file.
func Check(t testing.TB, path, source, text string) {
	t.Helper()
	want := "<!-- Generated from " + source + " by go generate. Do not edit. -->\n\n" + text
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s is missing or outdated; run go generate in this package", path)
	}
}
