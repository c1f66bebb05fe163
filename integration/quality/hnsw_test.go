package quality

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

// hnsw is a process of hnsw.py.
type hnsw struct {
	Truth  [][]int // the nearest rows of each query
	Recall float64
	Width  int // faiss's efSearch

	input  io.Writer
	output *json.Decoder
}

// startHNSW indexes some rows, and chooses the narrowest search with which some queries reach leastRecall.
func startHNSW(b *testing.B, python string, rows, queries [][]float32) *hnsw {
	path := filepath.Join(b.TempDir(), "vectors")
	numbers, err := binary.Append(nil, binary.LittleEndian, slices.Concat(slices.Concat(rows, queries)...))
	must(b, err)
	must(b, os.WriteFile(path, numbers, 0o600))

	cmd := exec.Command(python, "hnsw.py", path, fmt.Sprint(len(rows[0])), fmt.Sprint(len(queries)), fmt.Sprint(leastRecall))
	cmd.Env = append(os.Environ(), "OMP_NUM_THREADS=1", "OPENBLAS_NUM_THREADS=1")
	cmd.Stderr = os.Stderr
	input, err := cmd.StdinPipe()
	must(b, err)
	output, err := cmd.StdoutPipe()
	must(b, err)

	must(b, cmd.Start())
	b.Cleanup(func() {
		input.Close()
		must(b, cmd.Wait())
	})

	h := &hnsw{input: input, output: json.NewDecoder(output)}
	must(b, h.output.Decode(h))
	return h
}

// searchAll returns the CPU time for all queries.
func (h *hnsw) searchAll(b *testing.B) (seconds float64) {
	_, err := fmt.Fprintln(h.input)
	must(b, err)
	must(b, h.output.Decode(&seconds))
	return seconds
}
