package skew_test

import (
	"compress/gzip"
	"encoding/csv"
	"os"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/skew"
)

// The rows of real streams and tables cause no warning, whether the model learns them 200 rows late or stops after 70 %.
func TestQualityOfWarnings(t *testing.T) {
	if os.Getenv("JUBATUS_QUALITY") == "" {
		t.Skip(`"task quality" runs this test`)
	}

	for _, folder := range []string{"online", "tables", "messy"} {
		paths, _ := filepath.Glob(filepath.Join(need.Data(t, folder), "*.csv.gz"))
		for _, path := range paths {
			t.Run(filepath.Base(path), func(t *testing.T) {
				t.Parallel()
				data := readData(t, path)
				expectNoWarning(t, data, len(data))
				expectNoWarning(t, data, len(data)*7/10)
			})
		}
	}
}

// expectNoWarning asks about all data, and learns a number of the first ones late.
func expectNoWarning(t *testing.T, data [][]byte, learned int) {
	const delay = 200
	m := newModel(t, "")
	w := skew.NewWatcher(m.Model, discard)

	for i, datum := range data {
		if i >= delay && i-delay < learned {
			m.train(data[i-delay])
		}
		w.Record(datum, 1)
		if i%128 == 0 {
			w.Update()
		}
		if findings := w.Findings(); len(findings) > 0 {
			t.Fatalf("row %d, if %d are learned: %v", i, learned, findings)
		}
	}
}

// readData returns the encoded rows of a table without its last column.
func readData(t *testing.T, path string) (data [][]byte) {
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	text, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	records, err := csv.NewReader(text).ReadAll()
	if err != nil {
		t.Fatal(err)
	}

	for _, record := range records[1:] {
		x := row{}
		for i, value := range record[:len(record)-1] {
			x[records[0][i]] = value
			if number, ok := cell.Point.Parse(value); ok {
				x[records[0][i]] = number
			}
		}
		data = append(data, x.encode())
	}
	return data
}
