package learn

import (
	"fmt"
	"strings"
	"testing"
)

func TestMisreadNamesAreReported(t *testing.T) {
	folder(t, map[string]string{"flats.csv": repeat("id,price ($),plan ($),rooms", 40, func(i int) string {
		return fmt.Sprintf("f%d,%d.5,%c,%d", i, i*i%17, 'a'+i%3, i%4)
	})})

	for args, want := range map[string][]string{
		"--type nearest_neighbor":            {"price ($)", "plan ($)"},
		"--type nearest_neighbor --ignore 2": {"plan ($)"},
		"--type clustering --clusters 2":     {"plan ($)"},
		"--type anomaly":                     nil,
		"--label rooms":                      nil,
	} {
		warnings := strings.Join(resultOf(t, "", strings.Fields("flats.csv --out "+fmt.Sprint(len(args))+" "+args)...).Warnings, "\n")
		if strings.Count(warnings, "misreads") != len(want) {
			t.Errorf("%s: the warnings are %q", args, warnings)
		}
		for _, name := range want {
			if !strings.Contains(warnings, fmt.Sprintf(`"$" in the name of the column %q`, name)) {
				t.Errorf("%s: %q is not named in %q", args, name, warnings)
			}
		}
	}
}
