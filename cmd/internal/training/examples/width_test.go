package examples

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/internal/cell"
)

func TestOnlySeparateInputsCountForTheWidth(t *testing.T) {
	for text, refused := range map[string]bool{
		"a,b,c,d\n1,2,3,4\n2,3,4,5\n":                        true,
		"a,b,c,d\n1,2,3,4\n2,3,4,4\n":                        false,
		"a,b,c,d\n1,2,3,\n2,3,,4\n3,,4,5\n":                  false,
		`{"v": [1, 2, 3, 4]}` + "\n" + `{"v": [2, 3, 4, 5]}`: false,
	} {
		if err := checkWidth(read(t, text), 2, 1); (err != nil) != refused {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestATableWithTooManyColumnsIsRefused(t *testing.T) {
	defer func(room func() int) { rowdata.Room = room }(rowdata.Room)
	const width = cell.MaxValues + 10
	var header strings.Builder
	for i := range width {
		fmt.Fprintf(&header, "g%d,", i)
	}
	text := header.String() + "y\n" + strings.Repeat("1,", width) + "a\n" + strings.Repeat("2,", width) + "b\n"

	rows := read(t, text)
	for room, want := range map[int]string{1 << 30: "a model takes 131,072", 42_000_000: "this container or computer has memory for 10,000"} {
		rowdata.Room = func() int { return room }
		_, err := ForTraining(rows, &Knowledge{Kinds: true}, Choices{Label: "y"})
		if !strings.Contains(fmt.Sprint(err), "line 2: the row has values in 131,083 columns, but "+want) {
			t.Errorf("got %.200v, want %s", err, want)
		}
	}
}
