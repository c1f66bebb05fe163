package learn

import (
	"fmt"
	"strings"
	"testing"
)

func TestHintForNumberedClasses(t *testing.T) {
	folder(t, nil)
	for _, test := range []struct {
		name string
		row  func(i int) string
		want bool
	}{
		{"consecutive", func(i int) string { return fmt.Sprint(i%7, ",", 1+i%20) }, true},
		{"codes of texts", func(i int) string { return fmt.Sprint("topic ", i%20, ",", 100*(i%20)) }, true},
		{"prices", func(i int) string { return fmt.Sprint(i%7, ",", 100*(i%20)) }, false},
		{"ranks", func(i int) string { return fmt.Sprint(i%7, ",", i) }, false},
		{"fractions", func(i int) string { return fmt.Sprint(i%7, ",", i%20, ".5") }, false},
	} {
		code, stdout, stderr := execute(repeat("x,y", 100, test.row), "-", "--label", "y", "--linear")
		if code != 0 || !strings.Contains(stdout, "trains a regression") || strings.Contains(stdout, "--type classifier") != test.want {
			t.Errorf("%s: code %d, %s%s", test.name, code, stdout, stderr)
		}
	}
}
