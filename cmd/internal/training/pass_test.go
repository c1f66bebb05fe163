package training

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/score"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// clicks returns a click log with 13 numbers and 26 categories in a format.
func clicks(b *testing.B, rows int, format string) []byte {
	b.Helper()
	names, group := []string{}, parquet.Group{}
	for i := range 40 {
		name, node := fmt.Sprintf("c%02d", i), parquet.String()
		if i < 13 {
			node = parquet.Leaf(parquet.DoubleType)
		}
		names, group[name] = append(names, name), node
	}
	var out bytes.Buffer
	r, columns := rand.New(rand.NewPCG(1, 1)), parquet.NewWriter(&out, parquet.NewSchema("row", group))
	if strings.HasSuffix(format, "csv") {
		fmt.Fprintln(&out, strings.Join(names, ","))
	}
	for range rows {
		fields, row := make([]string, len(names)), make(parquet.Row, len(names))
		for i := range fields {
			x := math.Round(1000*r.NormFloat64()) / 1000
			text, value := strconv.FormatFloat(x, 'f', -1, 64), parquet.DoubleValue(x)
			if i >= 13 {
				text = fmt.Sprint("v", int(math.Mod(math.Pow(1-r.Float64(), -2), 10000)))
				if i == 39 {
					text = []string{"no", "yes"}[r.IntN(2)]
				}
				value = parquet.ByteArrayValue([]byte(text))
				if format == "json" || format == "quoted_csv" {
					text = strconv.Quote(text)
				}
			}
			switch {
			case format == "json":
				text = strconv.Quote(names[i]) + ":" + text
			case format == "vw" && i < 39:
				text = names[i] + map[bool]string{true: ":", false: "="}[i < 13] + text
			}
			fields[i], row[i] = text, value.Level(0, 0, i)
		}
		switch format {
		case "parquet":
			if _, err := columns.WriteRows([]parquet.Row{row}); err != nil {
				b.Fatal(err)
			}
		case "json":
			fmt.Fprintf(&out, "{%s}\n", strings.Join(fields, ","))
		case "vw":
			fmt.Fprintln(&out, len(fields[39]), "|", strings.Join(fields[:39], " "))
		default:
			fmt.Fprintln(&out, strings.Join(fields, ","))
		}
	}
	if format == "parquet" {
		if err := columns.Close(); err != nil {
			b.Fatal(err)
		}
	}
	return out.Bytes()
}

// idle is a model that answers train at once.
type idle struct{ client.Transport }

func (m idle) Call(ctx context.Context, method string, params []byte, repeatable bool) ([]byte, error) {
	if method == "train" {
		return nil, nil
	}
	return m.Transport.Call(ctx, method, params, repeatable)
}

// BenchmarkRows measures all that learn does for a row besides the model's work, in CPU time.
func BenchmarkRows(b *testing.B) {
	const rows = 300000
	cpu := func() float64 {
		var u syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
			b.Fatal(err)
		}
		return float64(u.Utime.Nano() + u.Stime.Nano())
	}
	for _, format := range []string{"csv", "quoted_csv", "json", "parquet", "vw"} {
		b.Run(format, func(b *testing.B) {
			file, want := clicks(b, rows, format), examples.Choices{Label: "c39"}
			if format == "vw" {
				want.Label = ""
			}
			known := &examples.Knowledge{Kinds: true, Guessing: true, Recommended: true}
			runtime.GC()
			start := cpu()
			for b.Loop() {
				t, err := table.Open(b.Context(), "-", bytes.NewReader(file), dataset.Options{}, table.Ahead{Bytes: table.Memory, Sampled: true}, nil)
				if err != nil {
					b.Fatal(err)
				}
				c, err := examples.ForTraining(t, known, want)
				if err != nil {
					b.Fatal(err)
				}
				if _, _, err := c.Arrange(examples.Arrangement{Shuffle: true}); err != nil {
					b.Fatal(err)
				}
				m, err := estimator.Open("classifier", []byte(`{"edition": 3, "method": "adaptive"}`), known)
				if err != nil {
					b.Fatal(err)
				}
				defer m.Close()
				m.Client = client.New(idle{m.Transport()})
				m.Remote = true
				p := pass{model: m, rows: c, score: score.New(m.Type), step: func(int) {}, learn: true}
				if err := p.run(b.Context()); err != nil || p.score.Rows != rows {
					b.Fatal(p.score.Rows, err)
				}
			}
			b.ReportMetric((cpu()-start)/float64(b.N*rows), "cpu-ns/row")
		})
	}
}
