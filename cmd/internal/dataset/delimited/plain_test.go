package delimited_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
)

// Lazy rows have the values, the notes and the errors of others.
func TestLazyRows(t *testing.T) {
	fields := rapid.SampledFrom([]string{"", " ", "a", "b", "1", " -2.5", "NA", "null", "nulls", "#", "é\u00a0", "-999", `"x,y"`, `"`, "é", "-", strings.Repeat("w", 61)})
	plain := 0
	rapid.Check(t, func(rt *rapid.T) {
		width, separator := rapid.IntRange(1, 12).Draw(rt, "width"), rapid.SampledFrom([]string{",", ";", "\t"}).Draw(rt, "separator")
		header := strings.Join(strings.Split("abcdefghijkl"[:width], ""), separator) + "\n"
		text := header
		for range rapid.IntRange(1, 20).Draw(rt, "rows") {
			if n := width + rapid.SampledFrom([]int{0, 0, 0, 0, 1, -1, 100}).Draw(rt, "more"); n > 100 {
				text += header
			} else {
				text += strings.Join(rapid.SliceOfN(fields, n, n).Draw(rt, "row"), separator) + "\n"
			}
		}
		o := dataset.Options{Format: dataset.CSV, Header: "yes", Separator: separator[0], NoFields: true, SkipBadLines: rapid.Bool().Draw(rt, "skip"),
			Missing: rapid.SampledFrom([][]string{nil, {"-999", "a"}}).Draw(rt, "missing")}
		read := func() (all []string) {
			r, err := dataset.Open(t.Context(), strings.NewReader(text), o)
			for err == nil {
				var row dataset.Row
				if row, err = r.Read(); row.Plain != "" {
					row.Values, plain = r.Split(row.Plain, nil), plain+1
					var single []dataset.Value
					for i := range r.Names() {
						single = append(single, r.SplitOne(row.Plain, i, nil)...)
					}
					if !slices.Equal(single, row.Values) {
						rt.Fatalf("%q has %v, but by column %v", row.Plain, row.Values, single)
					}
				}
				all = append(all, fmt.Sprint(row.Line, row.Values, r.Notes()))
			}
			return append(all, err.Error())
		}
		want := read()
		o.Lazy = true
		if got := read(); !slices.Equal(got, want) {
			rt.Fatalf("%q:\n%q, want\n%q", text, got, want)
		}
	})
	if plain == 0 {
		t.Error("no row was plain")
	}
}
