package layout_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// numbered returns rows in which # is a different number of two digits, and ~ one of two words.
func numbered(row string, rows int) string {
	var b strings.Builder
	for i := range rows {
		b.WriteString(strings.NewReplacer("#", fmt.Sprint(10+i), "~", []string{"Yes", "No"}[i%2]).Replace(row) + "\n")
	}
	return b.String()
}

// checkStart checks the name of a table's second column and the line of its first row, and returns the notes.
func checkStart(t *testing.T, text, label, name string, line int) string {
	t.Helper()
	d, err := dataset.Open(t.Context(), strings.NewReader(text), dataset.Options{Names: []string{label}})
	if err != nil {
		t.Fatal(err)
	}
	if row, err := d.Read(); err != nil || row.Line != line || d.Names()[1] != name {
		t.Errorf("%.90q with the label %q: %v, %q from line %d; want %s from line %d", text, label, err, d.Names(), row.Line, name, line)
	}
	return strings.Join(d.Notes(), "\n")
}

func TestEmptyFieldInFirstRow(t *testing.T) {
	for _, test := range []struct{ first, row, name string }{
		{"2023-05-01;SHOP;-10,87;EUR;", "2023-05-#;~;-#,87;EUR;card", "column2"},
		{"01.05.2023;SHOP;", "#.05.2023;~;-#,87", "column2"},
		{",20.25,3.5", "#.5,#.5,#.5", "column2"},
		{",20.5,31.5", "#,#.5,#.5", "column2"},
		{",21,35", "#,#,#", "column2"},
		{"ann,,Yes", "u#,~,~", "column2"},
		{"7,8,", "#,#,", "column2"},

		{",a,b", "#,#,~", "a"},
		{",0,1,2", "#,1,0,#", "0"},
		{",400.5,410.5", "s#,0.#,0.#", "400.5"},
		{"id,100,200,", "#,0.#,0.#,", "100"},
		{"name,mail,", "u#,m#,", "mail"},
		{"Date;a;unused;b", "#/01/2012;#;;#", "a"},
	} {
		line := 2
		if test.name == "column2" {
			line = 1
		}
		checkStart(t, test.first+"\n"+numbered(test.row, 12), "", test.name, line)
	}
}

const (
	logger  = "TIMESTAMP,RECORD,Temp,Site\nTS,RN,Deg C,\n,,Avg,Smp\n"
	weather = "ダウンロードした時刻：2023/09/06\n\n,東京,東京,東京\n年月日,気温,気温,気温\n,,品質情報,均質番号\n"
)

func TestSubheaders(t *testing.T) {
	const qualtrics = "StartDate,Finished,Q1\nStart Date,Finished,1. Do you cook\n" + `"{""ImportId"":""startDate""}",{},{}` + "\n"
	for _, test := range []struct {
		head, row, label, name string
		fewest                 int // rows that suffice
	}{
		{"id,Cook?,Steak\n,Response,Response\n", "32#,~,~", "Steak", "Cook?", 1},
		{"id,Cook?,Pets,,\n,Response,Cat,1,Open-Ended Response\n", "32#,~,Cat,1,", "", "Cook?", 1},
		{"id,Kochen?,Steak\n,Antwort,Antwort\n", "32#,~,~", "", "Kochen?", 10},
		{"id,Rate,\n,Price,Taste\n", "32#,~,~", "Rate", "Rate", 10},
		{"Q1,Q2\nDo you cook?,Do you bake?\n", "~,~", "Q2", "Q2", 10},
		{qualtrics, "2020-01-# 10:00:00,True,~", "Finished", "Finished", 1},
		{qualtrics, "2020-01-# 10:00:00,True,~", "", "Finished", 1},
		{"TOA5,a,CR1000,1234,os,p,5678,t\n" + logger, "2020-01-# 10:00:00,#,#.5,x", "Temp", "RECORD", 1},
		{"TOA5,a,CR1000,1234\n" + logger, "#/01/2020 10:00,#,#.5,x", "", "RECORD", 1},
		{weather, "2023/8/#,#.5,8,1", "気温", "気温", 1},
		{weather, "2023/8/#,#.5,8,1", "東京", "東京", 1},
		{"Name,a,b,c,d\nUnits,,V,1/W,\n[0],k_a,k_b,k_c,k_d\n", "m#,#,#,#,#", "", "a", 1},
	} {
		for _, rows := range []int{test.fewest, 20} {
			last := strings.Count(test.head, "\n")
			notes := checkStart(t, test.head+numbered(test.row, rows), test.label, test.name, last+1)
			if !strings.Contains(notes, fmt.Sprintf("line %d (", last)) {
				t.Errorf("%q has the notes %q", test.head, notes)
			}
		}
	}
}

func TestUnusualFirstRowsAreData(t *testing.T) {
	for _, test := range []struct{ first, row string }{
		{"ann,rare,new,odd", "u#,~,~,~"},
		{",Maybe,Perhaps,Never", "#,~,~,~"},
		{",Maybe,Maybe,Yes", "#,~,~,~"},
		{",unknown,unknown,Maybe", "#,~,~,~"},
		{",Response,Yes,No", "#,~,~,~"},
		{"ann,absent,sick,", "u#,#,#,#"},
		{"s0,<0.1,<0.5,", "s#,#,#,#"},
		{"1/1/2020,off,low,", "1/#/2020,#,#,#"},
		{",Opening balance,,", "2020-01-#,~,#,#"},
		{"Why?,How?,x,y", "Who #?,When #?,~,~"},
		{"NA,NA,-,new", "#,#,#,~"},
	} {
		for _, rows := range []int{1, 3, 20} {
			checkStart(t, "a,b,c,d\n"+test.first+"\n"+numbered(test.row, rows), "d", "b", 2)
		}
	}
}

func TestRepeatedSubheaders(t *testing.T) {
	part := logger + numbered("2020-01-01 10:#:00,#,#.5,x", 40)
	for _, lazy := range []bool{false, true} {
		got, err := datasettest.Render(strings.NewReader(part+part), dataset.Options{Lazy: lazy})
		if rows, _, _ := strings.Cut(got, "! "); err != nil || strings.Count(rows, "\n") != 80 {
			t.Errorf("%v\n%s", err, got)
		}
	}
}

func TestPreambleLongerThanTable(t *testing.T) {
	for _, separator := range []string{",", ";"} {
		table := strings.ReplaceAll("shop,amount,paid\n"+numbered("s#,#,~", 3), ",", separator)
		checkStart(t, numbered("Notice #", 10)+table, "", "amount", 12)
	}
}

func TestTitleAboveTableWithMargins(t *testing.T) {
	for _, text := range []string{
		"Sales,,,,\nitem,qty,price,,\na,1,2,,\nb,3,4,,checked\na,5,6,,\n",
		"Sales,,,,draft\nitem,qty,price,,\na,1,2,,\nb,3,4,,\na,5,6,,\n",
		",,Sales,,\n,,item,qty,price\n,,a,1,2\n,,b,3,4\n,,a,5,6\n",
	} {
		for _, known := range [][]string{nil, {"price"}} {
			got, err := datasettest.Render(strings.NewReader(text), dataset.Options{Names: known})
			if err != nil || !strings.HasPrefix(got, "item=a qty=1 price=2\n") || !strings.HasSuffix(got, string(rowdata.BeforeTable)+"\n") {
				t.Errorf("%q: %v\n%s", text, err, got)
			}
		}
	}
}
