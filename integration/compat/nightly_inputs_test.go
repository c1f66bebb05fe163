package compat

// This file has the inputs of TestNightlyLearn: the forms that the readers' tests cover, with enough rows for a model.

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
)

// nightlyInput is a file with the command that learns it.
type nightlyInput struct {
	name, file, content string
	options             string // of learn
	config              string // for --config, or empty
}

const detect = "--type anomaly"

func nightlyInputs(t *testing.T) []nightlyInput {
	return slices.Concat(formatInputs(t), variantInputs(t), headerInputs(), dateInputs(), encodingInputs(t))
}

func csvInput(name, options, content string) nightlyInput {
	return nightlyInput{name: name, file: "table.csv", content: content, options: options}
}

// generate returns 200 lines, each with the fields of a step.
func generate(format string, fields func(s step) []any) string {
	var b strings.Builder
	for n := range 200 {
		fmt.Fprintf(&b, format+"\n", fields(newStep(n))...)
	}
	return b.String()
}

// parcel returns a weight, a number of pieces, a color and a size.
func (s step) parcel() []any {
	large := s.IntN(2)
	return []any{s.around(float64(20+10*large), 2), 1 + s.IntN(9), []string{"red", "green", "blue"}[s.IntN(3)], []string{"small", "large"}[large]}
}

func formatInputs(t *testing.T) []nightlyInput {
	objects := generate(`{"weight": %v, "box": {"pieces": %v, "colors": [%q]}, "size": %q}`, step.parcel)
	return []nightlyInput{
		{name: "iris", file: "iris.csv", content: string(readFile(t, root, "docs", "iris.csv")), options: "--label species"},
		{name: "JSON lines", file: "table.jsonl", content: objects, options: "--label size"},
		{name: "LIBSVM", file: "table.svm", content: generate("%[2]v 1:%[1]v 3:%[2]v", step.parcel)},
		{name: "Vowpal Wabbit", file: "table.vw", content: generate("%v |box pieces:%v %v |about %v", step.parcel)},
		{name: "workbook", file: "table.xlsx", content: string(readFile(t, "testdata", "inputs", "parcels.xlsx")), options: "--label weight"},
		{name: "Parquet", file: "table.parquet", content: string(readFile(t, "testdata", "inputs", "parcels.parquet")), options: "--label weight"},
	}
}

// variantInputs returns one table as people and programs save it. Without a label, only its values show where it begins.
func variantInputs(t *testing.T) []nightlyInput {
	const header = "weight,pieces,color,size\n"
	body := generate("%v,%v,%v,%v", step.parcel)
	plain := header + body
	numberedRows := generate(`"%v",%v,%v,%q,%q`, func(s step) []any { return append([]any{s.n + 1}, s.parcel()...) })

	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	fmt.Fprint(z, plain)
	check(t, z.Close())

	return []nightlyInput{
		csvInput("plain", "--type clustering", plain),
		csvInput("gzip", "--label weight", zipped.String()),
		csvInput("Windows", detect, "\ufeff"+strings.ReplaceAll(plain, "\n", "\r\n")),
		csvInput("Unicode text", detect, encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), strings.ReplaceAll(plain, ",", "\t"))),
		csvInput("decimal commas", detect, strings.NewReplacer(",", ";", ".", ",").Replace(plain)),
		csvInput("spaces", detect, strings.ReplaceAll(plain, ",", "   ")),
		csvInput("quotes", detect, strings.ReplaceAll(plain, "red", "\"red, \"\"dark\"\"\nor light\"")),
		csvInput("missing values", detect, strings.NewReplacer(",3,", ",NA,", ",4,", ",,", "blue", "?").Replace(plain)),
		csvInput("final separators", detect, strings.ReplaceAll(plain, "\n", ",\n")),
		csvInput("title", detect, "Parcels,,,\n,,,\n"+plain+",,,\n"),
		csvInput("comments", detect, "# parcels\n"+plain+"# end\n"),
		csvInput("units", detect, header+"kg,count,,\n"+body),
		csvInput("repeated header", detect, plain+plain),
		csvInput("row names", detect, header+numberedRows),
		csvInput("survey", "--label size", "id,"+header+",Response,Response,Response,Response\n"+numberedRows),
		csvInput("no header", detect, body),
		csvInput("no header, label", "--label 4", body),
		csvInput("no header, gap", detect, ",4,red,small\n"+body),
		csvInput("no header, label named like a value", "--label small", "1,2,small\n"+generate("%[1]v,%[2]v,%[4]v", step.parcel)),
		csvInput("labels like those of fastText", "--label 1", generate("__label__%[4]v\t%[3]v parcel of %[2]v", step.parcel)),
		csvInput("only full-width digits", "--label size", "pieces,size\n"+generate("%c,%v", func(s step) []any {
			return []any{'１' + rune(s.n%4), s.parcel()[3]}
		})),
	}
}

// headerInputs returns tables as pandas writes them, with an unnamed index and with numbers as names.
func headerInputs() []nightlyInput {
	cars := ",mpg,weight,4,6,8\n" + generate("%v,%.1f,%v,%v", func(s step) []any {
		return []any{s.n, s.around(25, 3), 900 + s.IntN(1100), []string{"1,0,0", "0,1,0", "0,0,1"}[s.IntN(3)]}
	})
	towns := generate("town%v,%v,%v,%v", func(s step) []any {
		return []any{s.n, 1000 + s.IntN(8000), 1000 + s.IntN(8000), 1000 + s.IntN(8000)}
	})
	return []nightlyInput{
		csvInput("dummies as names", detect+" --ignore weight", cars),
		csvInput("years as names", detect, ",2010,2015,2020\n"+towns),
		csvInput("positions as names", "--type clustering", ",0,1,2\n"+towns),
	}
}

// dateInputs returns tables with times, and with codes that resemble dates.
func dateInputs() []nightlyInput {
	demand := func(layout string, hours int) string {
		return "at,temp,load\n" + generate("%v,%.1f,%.0f", func(s step) []any {
			at := time.Date(2024, 5, 1, hours*s.n, 0, 0, 0, time.UTC)
			busy := 8 <= at.Hour() && at.Hour() < 18 || at.Weekday() == time.Monday
			return []any{at.Format(layout), s.around(20, 5), s.around(map[bool]float64{false: 100, true: 180}[busy], 5)}
		})
	}
	calls := func(name string, codes ...string) string {
		return name + ",ms\n" + generate("%v,%.1f", func(s step) []any {
			i := s.IntN(len(codes))
			return []any{codes[i], s.around(float64(20+30*i), 2)}
		})
	}
	kernels := strings.Fields("4.14.32 4.19.91 5.4.17 5.4.86 5.10.12 5.10.60 5.15.38 5.15.74 6.1.25 6.1.55 6.6.13 6.8.12")

	return []nightlyInput{
		csvInput("ISO times", "--label load", demand(time.DateTime, 5)),
		csvInput("local times", "--label load", demand("02.01.2006 15:04", 5)),
		csvInput("local days", "--label load", demand("2006.1.2", 24)),
		csvInput("local times of a detector", detect, demand("1/2/06 3:04 PM", 5)),
		csvInput("unproven order", "--label load", demand("02.01.2006 15:04", 1)),
		csvInput("compact days", "--label load", demand("20060102", 24)),
		csvInput("versions", detect, calls("version", "2023.3.2", "2024.1.1", "2024.1.4", "2024.2.1")),
		csvInput("kernels", "--label ms", calls("system", kernels...)),
	}
}

// encodingInputs returns tables whose words decide the label. A model of hashes cannot list the words that it has learned.
func encodingInputs(t *testing.T) []nightlyInput {
	const hashed = `{"method": "AROW", "parameter": {"regularization_weight": 1.0}, "converter": {"hash_max_size": 100000,
		"num_rules": [{"key": "*", "type": "num"}],
		"string_rules": [{"key": "*", "type": "str", "sample_weight": "bin", "global_weight": "bin"}]}}`
	reviews := func(name, config string, e encoding.Encoding, good, bad string) nightlyInput {
		text := "word,x,y\n" + generate("%v,%.2f,%c", func(s step) []any {
			words := strings.Fields([]string{good, bad}[s.n%2])
			return []any{words[s.IntN(len(words))], s.Float64(), "ab"[s.n%2]}
		})
		in := csvInput(name, "--label y", encoded(t, e, text))
		in.config = config
		return in
	}

	return []nightlyInput{
		reviews("Windows-1252", "", charmap.Windows1252, "schön günstig", "übel mäßig"),
		reviews("Shift-JIS", "", japanese.ShiftJIS, "満足 便利 うれしい 快適", "不満 故障 おそい 返品"),
		reviews("Shift-JIS, hashes", hashed, japanese.ShiftJIS, "満足 便利 うれしい 快適", "不満 故障 おそい 返品"),
		reviews("GBK, hashes", hashed, simplifiedchinese.GBK, "满意 很好 方便 快速 舒适 放心", "不满 最差 故障 延迟 退货 遗憾"),
	}
}

func encoded(t *testing.T, e encoding.Encoding, text string) string {
	out, err := e.NewEncoder().String(text)
	check(t, err)
	return out
}
