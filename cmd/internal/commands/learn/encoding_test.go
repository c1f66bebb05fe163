package learn

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/japanese"
)

func inShiftJIS(t *testing.T, text string) string {
	t.Helper()
	raw, err := japanese.ShiftJIS.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// A file is read in the way in which a model has learned it, wherever the model keeps the text.
func TestModelDecidesEncoding(t *testing.T) {
	const neighbors = `{"method": "cosine", "parameter": {"nearest_neighbor_num": 3, "local_sensitivity": 1.0},
		"converter": {"string_rules": [{"key": "*", "type": "str", "sample_weight": "bin", "global_weight": "bin"}]}}`
	for _, test := range []struct{ name, header, even, odd, args string }{
		{"names", "商品,y", "p,a", "q,b", "--label y"},
		{"labels", "x,y", "p,果物", "q,野菜", "--label y"},
		{"categories", "x,y", "りんご,a", "にんじん,b", "--label y"},
		{"words", "x,y", "赤い りんご を # 個,1.5", "長い にんじん を # 本,9.5", "--label y"},
		{"neighbors", "x,y", "りんご,a", "にんじん,b", "--label y --config neighbors.json"},
		{"users", "u,i", "山田,i#", "田中,i#", "--user u --item i"},
	} {
		t.Run(test.name, func(t *testing.T) {
			text := repeat(test.header, 30, func(i int) string {
				return strings.ReplaceAll([]string{test.even, test.odd}[i%2], "#", fmt.Sprint(i%17))
			})
			folder(t, map[string]string{"t.csv": inShiftJIS(t, text), "neighbors.json": neighbors})

			for _, encoding := range []string{"shift_jis", "windows-1252"} {
				resultOf(t, "", strings.Fields("t.csv --encoding "+encoding+" "+test.args)...)
				want, _ := predicted(t, "", "t.jubatus", "t.csv", "--encoding", encoding)
				got, warnings := predicted(t, "", "t.jubatus", "t.csv")
				if !slices.EqualFunc(got, want, slices.Equal) || strings.Contains(warnings, "garbled") != (encoding == "windows-1252") {
					t.Errorf("%s: %q, want %q\n%s", encoding, got[:2], want[:2], warnings)
				}
			}
		})
	}
}

func TestGarbledModelLearnsNewLabels(t *testing.T) {
	folder(t, map[string]string{"a.csv": inShiftJIS(t, labeled("果物", "野菜")), "b.csv": inShiftJIS(t, labeled("飲料", "菓子"))})
	resultOf(t, "", "a.csv", "--label", "y", "--encoding", "windows-1252")

	result := resultOf(t, "", "b.csv", "--label", "y", "--from", "a.jubatus")
	expect(t, strings.Join(result.Warnings, "\n"), "seems to be in Shift-JIS, but is read as Windows-1252")
}

func TestOptionDecidesEncoding(t *testing.T) {
	folder(t, map[string]string{"t.csv": inShiftJIS(t, strings.Replace(labeled("p", "q"), "y", "東京", 1))})
	for label, want := range map[string]string{"東京": "read as Shift-JIS", "“Œ‹ž": "read as Windows-1252"} {
		expect(t, strings.Join(resultOf(t, "", "t.csv", "--label", label).Warnings, "\n"), want)
	}
}

// In Windows-1252, 男 is "’j".
func TestModelKnowsAmbiguousValue(t *testing.T) {
	folder(t, map[string]string{"t.csv": "x,y\n" + strings.Repeat("男,m\n女,f\n女,f\n", 10)})
	resultOf(t, "", "t.csv", "--label", "y")

	records, _ := predicted(t, inShiftJIS(t, "x\n男\n"), "t.jubatus", "-")
	if got := records[1][:2]; !slices.Equal(got, []string{"男", "m"}) {
		t.Errorf("the answer is %q", got)
	}
}

func TestOutcomesHaveTheStatedEncoding(t *testing.T) {
	folder(t, map[string]string{
		"views.csv":  repeat("id,size", 40, func(i int) string { return fmt.Sprint("\xc8", i, ",", i%5) }),
		"clicks.csv": repeat("id,y", 17, func(i int) string { return fmt.Sprint("\xc8", 2*i, ",yes") }),
	})
	code, _, stderr := execute("", strings.Fields("views.csv --label y --outcomes clicks.csv --on id --otherwise no --encoding windows-1250")...)
	if code != 0 || !strings.Contains(stderr, "17 joined") {
		t.Errorf("code %d, %s", code, stderr)
	}
}
