package table

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

func TestASmallContainerStreamsATable(t *testing.T) {
	defer func(room func() int) { rowdata.Room = room }(rowdata.Room)
	rowdata.Room = func() int { return 6000 }
	text := "x,y\n" + strings.Repeat("1,2\n", 100)
	for beside, whole := range map[bool]bool{false: true, true: false} {
		rows, err := Open(t.Context(), "-", strings.NewReader(text), dataset.Options{}, Ahead{Bytes: Memory, Beside: beside, Sampled: true}, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer rows.Close()

		n := 0
		for range rows.All {
			n++
		}
		if rows.Whole != whole || n != 100 {
			t.Errorf("beside another table: %v. In memory: %v, with %d rows", beside, rows.Whole, n)
		}
	}
}
