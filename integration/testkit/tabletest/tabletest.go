// Package tabletest reads the tables in the folders "engines" and "tables" of the data sets.
package tabletest

import (
	"compress/gzip"
	"encoding/csv"
	"os"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// BanditTables are the tables on which the contextual bandit is measured.
var BanditTables = []string{"mushroom", "nursery", "pendigits", "optdigits", "segment"}

// Records returns the records of a table in "engines", which has no header.
func Records(t testing.TB, name string) [][]string {
	t.Helper()
	return read(t, "engines/"+name)
}

// Log returns the records of a table in "logs", without its header.
func Log(t testing.TB, name string) [][]string {
	t.Helper()
	return read(t, "logs/"+name)[1:]
}

// Table is a table in the folder "tables". Its label is the last column.
type Table struct {
	Name               string
	Regression, Stream bool
}

// Tables are the tables on which the recommended classifier and regression are measured.
var Tables = []Table{
	{Name: "adult"}, {Name: "car"}, {Name: "credit"}, {Name: "nursery"}, {Name: "optdigits"}, {Name: "pendigits"}, {Name: "phishing"},
	{Name: "phoneme"}, {Name: "pima"}, {Name: "segment"}, {Name: "vehicle"}, {Name: "wine"},
	{"electricity", false, true}, {"outdoor", false, true}, {"weather", false, true},
	{"abalone", true, false}, {"california", true, false}, {"cpu", true, false}, {"elevators", true, false}, {"fried", true, false},
	{"kin8nm", true, false}, {"beijing", true, true}, {"bikes", true, true},
}

// Rows returns all rows, and how many of them are learned before the test: 70 %, or none of a stream.
func (x Table) Rows(t testing.TB) (rows []Row, learned int) {
	t.Helper()
	records := read(t, "tables/"+x.Name)
	for _, r := range records[1:] {
		row := Row{r[len(r)-1], map[string]any{}}
		for i, text := range r[:len(r)-1] {
			if number, err := strconv.ParseFloat(text, 64); err == nil {
				row.Data[records[0][i]] = number
			} else if text != "" {
				row.Data[records[0][i]] = text
			}
		}
		rows = append(rows, row)
	}
	if x.Stream {
		return rows, 0
	}
	return rows, len(rows) - int(0.3*float64(len(rows))+0.5)
}

func read(t testing.TB, name string) [][]string {
	t.Helper()
	f, err := os.Open(need.Data(t, name+".csv.gz"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	records, err := csv.NewReader(z).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return records
}

// Row is a record whose last field is a label. The others have the keys column0 and so on.
type Row struct {
	Label string
	Data  map[string]any
}

// Labeled returns the rows of a table with numbers, or with categories that are coded as numbers.
func Labeled(t testing.TB, name string) (rows []Row) {
	t.Helper()
	for _, r := range Records(t, name) {
		row := Row{r[len(r)-1], map[string]any{}}
		for i, text := range r[:len(r)-1] {
			key := "column" + strconv.Itoa(i)
			if x, err := strconv.ParseFloat(text, 64); err != nil || name == "mushroom" || name == "nursery" {
				row.Data[key] = "v" + text
			} else {
				row.Data[key] = x
			}
		}
		rows = append(rows, row)
	}
	return rows
}
