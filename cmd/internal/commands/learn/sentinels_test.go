package learn

import (
	"fmt"
	"strings"
	"testing"
)

func TestCodesForMissingValues(t *testing.T) {
	for name, test := range map[string]struct {
		low, step, code float64
		options         string
		warns           bool
	}{
		"beside a wide range": {low: 2, step: 15, code: -200, warns: true},
		"below temperatures":  {low: -20, step: 0.5, code: -99.9, warns: true},
		"above ages":          {low: 1, step: 1, code: 999, warns: true},
		"in the label":        {low: 1, step: 1, code: -999, options: "--label x --missing NA", warns: true},
		"stated":              {low: 1, step: 1, code: -999, options: "--missing=-999"},
		"a clipped sensor":    {low: -39, step: 1, code: -40},
		"a stopped machine":   {low: 3000, step: 1, code: 0},
		"the top of a range":  {low: 1, step: 1, code: 99},
	} {
		for file, layout := range map[string]string{"t.csv": "%v,%d", "t.jsonl": `{"x": %v, "y": %d}`} {
			header := map[string]string{"t.csv": "x,y"}[file]
			folder(t, map[string]string{file: repeat(header, 100, func(i int) string {
				if i%10 == 3 {
					return fmt.Sprintf(layout, test.code, i%13)
				}
				return fmt.Sprintf(layout, test.low+test.step*float64(i*31%97), i%13)
			})})

			p := resultOf(t, "", strings.Fields(file+" --linear --label y "+test.options)...)
			if strings.Contains(fmt.Sprint(p.Warnings), fmt.Sprint("--missing=", test.code)) != test.warns {
				t.Errorf("%s, %s: the warnings are %q", name, file, p.Warnings)
			}
		}
	}
}
