// Package tabletest reads the tables in the folder "engines" of the data sets.
package tabletest

import (
	"compress/gzip"
	"encoding/csv"
	"os"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
)

// BanditTables are the tables on which the contextual bandit is measured.
var BanditTables = []string{"mushroom", "nursery", "pendigits", "optdigits", "segment"}

// Records returns the records of a table, which has no header.
func Records(t testing.TB, name string) [][]string {
	t.Helper()
	f, err := os.Open(need.Data(t, "engines/"+name+".csv.gz"))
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
