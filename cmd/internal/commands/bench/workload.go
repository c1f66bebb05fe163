package bench

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const (
	// distinct is how many different calls are generated. The run cycles through them.
	distinct = 10000
	// maxBytes limits the total size of the generated calls.
	maxBytes = 64 << 20
)

// workload is a list of encoded calls, which are made in order, again and again.
type workload struct {
	methods []string
	calls   []encoded
	next    atomic.Uint64
}

// encoded is an encoded call, with the index of its method.
type encoded struct {
	method int
	params []byte
}

func (w *workload) take() *encoded { return &w.calls[(w.next.Add(1)-1)%uint64(len(w.calls))] }

func (w *workload) add(method string, params []byte) {
	i := slices.Index(w.methods, method)
	if i < 0 {
		i = len(w.methods)
		w.methods = append(w.methods, method)
	}
	w.calls = append(w.calls, encoded{i, params})
}

// choose returns the usual operations of a service, or only the operation of the named method. write says whether
// operations may change the model.
func choose(s *service.Service, method string, write bool) (writes, reads []operation) {
	for _, o := range engines[s.Type].operations {
		m, ok := s.Method(o.method)
		switch {
		case !ok || method != "" && method != o.method || method == "" && o.extra:
		case m.Role == service.Read:
			reads = append(reads, o)
		case write:
			writes = append(writes, o)
		}
	}
	return writes, reads
}

// generate returns n calls of the given operations, or fewer if they are large.
func generate(g *generator, name string, n int, writes, reads []operation, readShare float64) (*workload, error) {
	w, size := new(workload), 0
	for len(w.calls) < n && size < maxBytes {
		from := writes
		if len(writes) == 0 || len(reads) > 0 && g.random.Float64() < readShare {
			from = reads
		}
		if len(from) == 0 {
			return nil, errors.New("there are no calls to make")
		}
		o := from[g.random.IntN(len(from))]
		params, err := rpc.AppendArgs(nil, append([]any{name}, o.args(g)...)...)
		if err != nil {
			return nil, err
		}
		size += len(params)
		w.add(o.method, params)
	}
	return w, nil
}

// readCalls reads calls of a method from a file. Each line has the arguments of one call, in the JSON of the HTTP interface.
func readCalls(path, name string, m *service.Method) (*workload, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	w := new(workload)
	in := bufio.NewReader(f)
	for line := 1; ; line++ {
		text, err := in.ReadBytes('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		if text = bytes.TrimSpace(text); len(text) > 0 {
			head := mpack.AppendRaw(mpack.AppendArrayHeader(nil, len(m.Args)+1), name)
			params, err := jsonwire.AppendArgs(head, m, text)
			if err != nil {
				return nil, fmt.Errorf("%s:%d: %w", path, line, err)
			}
			w.add(m.Name, params)
		}
		if err != nil {
			break
		}
	}
	if len(w.calls) == 0 {
		return nil, fmt.Errorf("%s has no calls", path)
	}
	return w, nil
}
