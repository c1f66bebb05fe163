package layout_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
)

// randomRows returns rows in which I counts from 0, N is a name of its own, G one of three groups, B is 0 or 1, D a digit
// from 1 to 9, and K a number of four digits.
func randomRows(row string, rows int) string {
	r := rand.New(rand.NewPCG(1, 2))
	var b strings.Builder
	for i := range rows {
		for _, symbol := range row + "\n" {
			value, isSymbol := map[rune]any{
				'I': i, 'N': fmt.Sprint("town", i), 'G': fmt.Sprint("group", i%3), 'B': r.IntN(2), 'D': 1 + r.IntN(9), 'K': 1000 + r.IntN(8000),
			}[symbol]
			if !isSymbol {
				value = string(symbol)
			}
			fmt.Fprint(&b, value)
		}
	}
	return b.String()
}

// hasHeader reports whether a table is read with a header, if some names are known.
func hasHeader(t *testing.T, text string, known ...string) bool {
	t.Helper()
	d, err := dataset.Open(t.Context(), strings.NewReader(text), dataset.Options{Names: known})
	if err != nil {
		t.Fatal(err)
	}
	return d.Named()
}

func TestNumbersAsNames(t *testing.T) {
	for name, test := range map[string]struct {
		header, row string
		fewest      int // rows that suffice
	}{
		"an index from 0":         {",8,4,6", "I,D,D,D", 2},
		"a float index from 0":    {",8,4,6", "I.0,D,D,D", 2},
		"a text above numbers":    {",price,5", "G,K,D", 4},
		"a text above categories": {",kind,5", "N,G,D", 20},
		"dummies":                 {",8,4,6", "N,B,B,B", 5},
		"dummies, two levels":     {",,4,6,8", "G,I,B,B,B", 5},
		"integers above floats":   {",7,3", "G,D.D,D.D", 4},
		"years":                   {",2021,2015", "N,K,K", 2},
		"years, final separator":  {"town;2010;2015;2021;", "N;K;K;K;", 2},
		"equal steps":             {"\t8\t6\t4", "N\tD\tD\tD", 2},
		"quantiles":               {";0,1;0,5;0,9", "N;0,D;0,D;0,D", 20},
		"round numbers":           {",10,20,50", "N,DD,DD,DD", 20},
		"ascending numbers":       {",1,3,4,8", "N,D,D,D,D", 20},
		"other lengths":           {",7,43,1201", "N,K,K,K", 20},
		"positions":               {",0,1", "G,D,D", 4},
	} {
		for _, rows := range []int{test.fewest, 200} {
			if !hasHeader(t, test.header+"\n"+randomRows(test.row, rows), "") {
				t.Errorf("%s: %q is no header above %d rows", name, test.header, rows)
			}
		}
	}

	const correlations = ",0.7,0.2\n0.7,1.0,0.3\n0.2,0.3,1.0\n"
	if !hasHeader(t, correlations, "") {
		t.Errorf("%q has no header", correlations)
	}
}

func TestNumbersWithAGapAreData(t *testing.T) {
	for name, test := range map[string]struct{ first, row string }{
		"no pattern":              {",5321,1203,8800", "N,K,K,K"},
		"ascending by chance":     {",2,3,7", "N,D,D,D"},
		"ascending like the rest": {",3,41,522,6123,70001", "G,D,DD,DDD,K,DK"},
		"years above years":       {",1987,1911.0", "N,19DD,19DD.0"},
		"an index from 1":         {",8,4,6", "1I,D,D,D"},
		"more gaps below":         {",2,4,6", "N,D,D,D\n,D,D,D"},
		"a gap elsewhere":         {"town,2,,4,6", "N,D,D,D,D"},
		"no index":                {",1,3,4,8", "G,D,D,D,D"},
		"totals":                  {"all,,90000,70000,80000,5", "N,G,DD,DD,DD,D"},
		"a remark":                {",offline,31.5,20.5", "N,DD.D,DD.D,DD.D"},
		"a value of its column":   {",group1,2,4,6", "N,G,D,D,D"},
		"repeated values":         {",0,0,0,5", "N,D.D,D.D,D.D,D"},
		"measured values":         {",0.12345,0.23417,0.45671,0.56789,0.71234,0.83456,0.91234", "N,0.DK,0.DK,0.DK,0.DK,0.DK,0.DK,0.DK"},
	} {
		for _, rows := range []int{20, 200} {
			if hasHeader(t, test.first+"\n"+randomRows(test.row, rows), "") {
				t.Errorf("%s: %q is a header above %d rows", name, test.first, rows)
			}
		}
	}
}

func TestModelDecidesWhetherNumbersAreNames(t *testing.T) {
	for _, test := range []struct {
		first, known string
		want         bool
	}{
		{",8,4,7", "column1 8 4 7", true},
		{",8,4,7", "column1 8 3 9", false},
		{",8,4,7", "label 8 4 7", false},
		{",4,6,8", "column1 column2 column3 column4", false},
	} {
		known := append(strings.Fields(test.known), "")
		if got := hasHeader(t, test.first+"\n"+randomRows("N,D,D,D", 20), known...); got != test.want {
			t.Errorf("with the columns %s, whether %q is a header is %v", test.known, test.first, got)
		}
	}
}

func TestOddNames(t *testing.T) {
	for _, test := range []struct {
		first, row string
		want       bool
	}{
		{"staff,area,2023 sales", "DD,K,K", true},
		{"town,2023 sales", "N,K", true},
		{"pollster,538 Grade", "N,G", true},
		{"rank,group1,length,strength", "I,G,D,DD", true},
		{"price,size,100", "K,DD,DDD", true},
		{"price,1,size", "K,B,DD", true},
		{"kind,5,10,15,20", "G,DD,DD,DD,DD", true},
		{"town,people,area,2024-01-31", "N,K,K,K", true},

		{"12 items,5000", "D items,K", false},
		{"5 kg,town", "D,N", false},
		{"120 EUR,town", "K,N", false},
		{"all,90000,70000", "N,DD,DD", false},
		{"0,0,rare", "D.D,D.D,G", false},
		{"group1,absent", "G,DD", false},
		{"ann,absent,12", "N,DD,DD", false},
		{"1,2,3,4,5", "K,K,K,K,K", false},
	} {
		for _, rows := range []int{20, 200} {
			if got := hasHeader(t, test.first+"\n"+randomRows(test.row, rows)); got != test.want {
				t.Errorf("whether %q is a header above %d rows is %v", test.first, rows, got)
			}
		}
	}

	if hasHeader(t, "staff,area,2023 sales\n"+randomRows("DD,K,K", 20), "column1", "column2", "column3") {
		t.Error("a model that has learned the header as a row does not get its columns")
	}
}
