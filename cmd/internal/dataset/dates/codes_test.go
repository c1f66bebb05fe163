package dates

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var numberRange = regexp.MustCompile(`\{(\d+)\.\.(\d+)\}`)

// expand returns the words of a text, with ranges such as {01..12} expanded as in bash.
func expand(text string) (values []string) {
	for word := range strings.FieldsSeq(text) {
		m := numberRange.FindStringSubmatch(word)
		if m == nil {
			values = append(values, word)
			continue
		}

		first, _ := strconv.Atoi(m[1])
		last, _ := strconv.Atoi(m[2])
		for n := first; n <= last; n++ {
			values = append(values, expand(strings.Replace(word, m[0], fmt.Sprintf("%0*d", len(m[1]), n), 1))...)
		}
	}
	return values
}

func TestLikeCodes(t *testing.T) {
	text, err := os.ReadFile("testdata/codes.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases map[string][][2]string
	if err := json.Unmarshal(text, &cases); err != nil {
		t.Fatal(err)
	}

	for kind, columns := range cases {
		for _, column := range columns {
			name, values := column[0], column[1]
			e := evidenceOf(expand(values))
			if e.Count == 0 || e.LikeCodes(name) != (kind == "codes") {
				t.Errorf("%s in the column %q are not taken for %s", values, name, kind)
			}
		}
	}
}
