package examples

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
)

// A model cannot get a column of weights once it has begun to learn.
func TestImportanceWeightAfterTheFirstRows(t *testing.T) {
	text := strings.Repeat("1 |f x:0.5\n0 |f x:0.2\n", 15) + "1 10 |f x:0.5\n"
	rows, err := table.Open(t.Context(), "-", strings.NewReader(text), dataset.Options{Format: dataset.VW}, table.Ahead{Bytes: 1000}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	c, err := ForTraining(rows, &Knowledge{Kinds: true, Guessing: true}, Choices{})
	if err != nil {
		t.Fatal(err)
	}

	var last Example
	for row := range rows.All {
		last = c.Convert(row)
	}
	if !strings.Contains(fmt.Sprint(last.Err), "line 31: the rows have importance weights") {
		t.Errorf("got %v", last.Err)
	}
}
