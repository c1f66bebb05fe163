package dataset

import (
	"fmt"
	"strings"
	"testing"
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
	d, err := Open(t.Context(), strings.NewReader(text), Options{Names: []string{label}})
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
