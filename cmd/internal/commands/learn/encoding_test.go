package learn

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
)

func inShiftJIS(t *testing.T, text string) string {
	t.Helper()
	return inEncoding(t, japanese.ShiftJIS, text)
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

func inEncoding(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	raw, err := e.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// A model of hashes has no text to show. It still gets a file as it has learned it, also if most hashes are in use.
func TestHashesDecideEncoding(t *testing.T) {
	converter := func(splitter, more string) string {
		return `"converter": {"num_rules": [{"key": "*", "type": "num"}], "string_types": {"pair": {"method": "ngram", "char_num": "2"}},
			"string_rules": [{"key": "*", "type": "` + splitter + `", "sample_weight": "bin", "global_weight": "bin"}]` + more + `}}`
	}
	const (
		arow   = `{"method": "AROW", "parameter": {"regularization_weight": 1.0}, `
		sparse = `, "hash_max_size": 100000`
	)
	for _, test := range []struct{ name, header, config, args string }{
		{"categories", "word,x,y", arow + converter("str", sparse), "--label y"},
		{"few hashes", "word,x,y", arow + converter("pair", `, "hash_max_size": 64`), "--label y"},
		{"names", "商品,x,y", arow + converter("str", sparse), "--label y"},
		{"regression", "word,x,y", `{"method": "PA1", "parameter": {"sensitivity": 0.1, "regularization_weight": 1.0}, ` + converter("str", sparse),
			"--label y --type regression"},
		{"voting neighbors", "word,x,y", `{"method": "NN", "parameter": {"method": "lsh", "parameter": {"hash_num": 64},
			"nearest_neighbor_num": 3, "local_sensitivity": 1.0}, ` + converter("str", sparse), "--label y"},
		{"neighbors", "word,x,y", `{"method": "lsh", "parameter": {"hash_num": 64}, ` + converter("str", sparse), "--type nearest_neighbor --id x"},
		{"anomaly", "word,x,y", `{"method": "light_lof", "parameter": {"method": "euclid_lsh", "parameter": {"hash_num": 64},
			"nearest_neighbor_num": 3, "reverse_nearest_neighbor_num": 10}, ` + converter("str", sparse), "--type anomaly"},
	} {
		for _, language := range []struct {
			encoding    encoding.Encoding
			guess, text string
		}{
			{japanese.ShiftJIS, "shift_jis", "りんご にんじん みかん だいこん ぶどう たまねぎ"},
			{simplifiedchinese.GBK, "euc-jp", "方便 不满 快速 故障 放心 破损"},
		} {
			t.Run(test.name+"/"+language.guess, func(t *testing.T) {
				words := strings.Fields(language.text)
				text := repeat(test.header, 60, func(i int) string { return fmt.Sprintf("%s,0.%02d,%d", words[i%6], i*37%100, i%2*5) })
				folder(t, map[string]string{"t.csv": inEncoding(t, language.encoding, text), "config.json": test.config})

				for _, learned := range []string{language.guess, "windows-1252"} {
					resultOf(t, "", strings.Fields("t.csv --config config.json --encoding "+learned+" "+test.args)...)
					want, _ := predicted(t, "", "t.jubatus", "t.csv", "--encoding", learned)
					got, warnings := predicted(t, "", "t.jubatus", "t.csv")
					if !slices.EqualFunc(got, want, slices.Equal) {
						t.Errorf("%s: %q, want %q\n%s", learned, got[:2], want[:2], warnings)
					}
				}
			})
		}
	}
}

// The rows that decide are far behind the header.
func TestHashesDecideLateEncoding(t *testing.T) {
	const config = `{"method": "PA", "converter": {"hash_max_size": 100000,
		"string_rules": [{"key": "*", "type": "str", "sample_weight": "bin", "global_weight": "bin"}]}}`
	rows := inShiftJIS(t, strings.Repeat("りんご;a\nにんじん;b\n", 10))
	folder(t, map[string]string{
		"config.json": config,
		"t.csv":       "word;y\n" + rows,
		"late.csv":    "word;y\n" + strings.Repeat(strings.Repeat("plain ", 200)+";a\n", 2000) + rows,
	})
	resultOf(t, "", "t.csv", "--label", "y", "--config", "config.json", "--encoding", "windows-1252")

	_, warnings := predicted(t, "", "t.jubatus", "late.csv")
	expect(t, warnings, "is read as Windows-1252")
}

func TestWarningNamesChineseAndKorean(t *testing.T) {
	for _, test := range []struct {
		encoding    encoding.Encoding
		even, odd   string
		isAmbiguous bool
	}{
		{simplifiedchinese.GBK, "方便", "故障", true},
		{korean.EUCKR, "사과", "당근", true},
		{japanese.EUCJP, "りんご", "にんじん", false},
		{japanese.ShiftJIS, "果物", "野菜", false},
	} {
		folder(t, map[string]string{"t.csv": inEncoding(t, test.encoding, labeled(test.even, test.odd))})
		warnings := strings.Join(resultOf(t, "", "t.csv", "--label", "y").Warnings, "\n")
		if strings.Contains(warnings, "--encoding gbk, big5 or euc-kr") != test.isAmbiguous {
			t.Errorf("%s: %s", test.even, warnings)
		}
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
