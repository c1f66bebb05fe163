package examples

import (
	"fmt"
	"strings"
	"testing"
	"time"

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

		_, _, err = c.Arrange(Arrangement{Keep: test.keep, Shuffle: true})
		if strings.Contains(fmt.Sprint(err), "--keep-order") != test.refused {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

func TestHistoryBeyondTheMemoryNeedsTheOrderOfTimes(t *testing.T) {
	for step, refused := range map[int]bool{1: false, -1: true} {
		text := "day,card,y\n"
		for i := range 600 {
			text += fmt.Sprintf("%s,c%d,%d\n", time.Date(2026, 1, step*i, 0, 0, 0, 0, time.UTC).Format(time.DateOnly), i%7, i%2)
		}
		rows, err := table.Open(t.Context(), "-", strings.NewReader(text), dataset.Options{}, table.Ahead{Bytes: 20_000}, nil)
		if err != nil || rows.Whole {
			t.Fatal(err)
		}
		c, err := ForTraining(rows, &Knowledge{}, Choices{Label: "y"})
		if err != nil {
			t.Fatal(err)
		}

		_, _, err = c.Arrange(Arrangement{History: true})
		if strings.Contains(fmt.Sprint(err), `in the order of "day"`) != refused {
			t.Errorf("with steps of %d days: %v", step, err)
		}
	}
}
