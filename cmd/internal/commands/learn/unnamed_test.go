package learn

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A model has no declaration for a column that was empty, which must not shift the columns of a file without names.
func TestEmptyColumnsWithoutNames(t *testing.T) {
	text := repeat("s0;;9.25;", 30, func(i int) string { return fmt.Sprintf("s%d;;%d.5;", i%3, i*7%20) })
	folder(t, map[string]string{"t.csv": text})

	for header, file := range map[string]string{"no": strings.Replace(text, ";;", ";memo;", 2), "yes": text} {
		resultOf(t, "", "t.csv", "--type", "clustering", "--header", header)
		want, _ := predicted(t, text, "t.jubatus", "-", "--header", header)
		got, _ := predicted(t, file, "t.jubatus", "-")
		if len(got) != 32 || !slices.EqualFunc(got[2:], want[len(want)-30:], func(a, b []string) bool { return a[4] == b[4] }) {
			t.Errorf("--header %s: %q, want the clusters of %q", header, got, want)
		}
	}
}
