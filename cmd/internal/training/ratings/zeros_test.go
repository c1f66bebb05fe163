package ratings

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

func TestZerosOfATopic(t *testing.T) {
	for _, test := range []struct {
		ratings, zero string
		rejected      int
	}{
		{"5 3 0 4 0", "", 2},
		{"5 3 0", Dislike, 0},
		{"5 3 0", Unrated, 0},
		{"1 1 0", "", 0},
		{"1 -1 0", "", 0},
	} {
		text := "u,i,r\n"
		for rating := range strings.FieldsSeq(test.ratings) {
			text += "ann,tea," + rating + "\n"
		}
		rows, err := table.Open(t.Context(), "-", strings.NewReader(text), dataset.Options{}, First, nil)
		if err != nil {
			t.Fatal(err)
		}
		rows.Endless = true
		r, err := NewReader(rows, Columns{User: "u", Item: "i", Rating: "r", Zero: test.zero}, examples.Choices{})
		if err != nil {
			t.Fatal(err)
		}

		var accepted []Rating
		rejected := 0
		for _, row := range rows.First.All {
			if r.Add(row, &accepted) != nil {
				rejected++
			}
		}
		if rejected != test.rejected || len(accepted)+rejected != len(rows.First) {
			t.Errorf("%+v: %d rejected, and %v accepted", test, rejected, accepted)
		}
	}
}
