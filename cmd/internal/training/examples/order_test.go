package examples

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
)

func TestSortedRowsBeyondTheMemoryAreRefused(t *testing.T) {
	text := "x,y\n"
	for i := range 300 {
		text += fmt.Sprintf("%d,%c\n", i%7, 'a'+i/50)
	}

	for _, test := range []struct {
		bytes         int
		keep, refused bool
	}{{10_000, false, true}, {10_000, true, false}, {table.Memory, false, false}} {
		rows, err := table.Open(t.Context(), "-", strings.NewReader(text), dataset.Options{}, table.Ahead{Bytes: test.bytes}, nil)
		if err != nil {
			t.Fatal(err)
		}
		c, err := ForTraining(rows, &Knowledge{}, Choices{Label: "y"})
		if err != nil {
			t.Fatal(err)
		}

		_, err = c.Arrange(test.keep, true, func() error { return nil })
		if strings.Contains(fmt.Sprint(err), "--keep-order") != test.refused {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
