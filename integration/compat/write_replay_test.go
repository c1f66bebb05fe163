package compat

// This file writes the journals of clusters' servers that format 9 has added.

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// journaled is a cluster of whose first server a fixture keeps the state directory.
type journaled struct {
	*ensemble
	engine  string
	servers []*process
	first   caller
	second  caller
}

func (w writer) startJournaled(t *testing.T, s sample, servers int) journaled {
	j := journaled{ensemble: w.found(t, t.TempDir()), engine: s.engine}
	j.configure(t, s, t.TempDir())
	for i := range servers {
		j.servers = append(j.servers, j.server(t, s.engine, clusterName, storedServer+i))
		mix(t, j.servers...)
	}
	j.first = dial(t, j.servers[0].addr)
	j.second = dial(t, j.servers[1].addr)
	return j
}

// keep records the answers of the first server, kills the servers, and copies the first one's state directory to dir.
func (j journaled) keep(t *testing.T, dir string, reads []exchange) {
	record(t, dir, reads, func(*testing.T) caller { return j.first })
	pair{script: script{t: t}, servers: j.servers}.kill()

	state := glob(t, j.dir, "servers", "*", fmt.Sprint(host, "_", storedServer))[0]
	check(t, os.CopyFS(filepath.Join(dir, stateDir), os.DirFS(state)))
	j.expectReplay(t, j.engine, dir)
}

// rings writes a server that has updated rows of other owners. It has completed such a row with the values that a MIX
// had brought, which a replay only does if it knows that the server was not an owner.
func (w writer) rings(t *testing.T, dir string) {
	const rows = 24
	s := w.sample(t, "recommender/euclid")
	j := w.startJournaled(t, s, 3)
	proxy := j.proxy(t, s.engine).ready(t)
	awaitServerCount(t, proxy, len(j.servers))

	owners := dial(t, proxy.addr)
	for i := range rows {
		call[bool](t, owners, "update_row", clusterName, fmt.Sprint("row", i), datum(map[string]any{"x": float64(i) + 1.5}))
	}
	mix(t, j.servers...)
	for i := range rows {
		call[bool](t, j.first, "update_row", clusterName, fmt.Sprint("row", i), datum(map[string]any{"y": float64(i) + 0.5}))
	}

	query := datum(map[string]any{"x": 0.5, "y": 0.5})
	reads := []exchange{newExchange(t, "similar_row_from_datum", "", query, rows)}
	j.keep(t, filepath.Join(dir, s.engine, s.name), reads)
}

// postdate returns MessagePack as a server would have written it whose clock is a century ahead.
func postdate(t testing.TB, encoded []byte) []byte {
	const uint64Marker, int64Marker = 0xcf, 0xd3
	const century = 100 * 365 * 24 * time.Hour

	changed := slices.Clone(encoded)
	for i := range len(changed) - 8 {
		if changed[i] != uint64Marker && changed[i] != int64Marker {
			continue
		}
		stamp := time.Unix(0, int64(binary.BigEndian.Uint64(changed[i+1:])))
		if time.Since(stamp).Abs() < time.Hour {
			binary.BigEndian.PutUint64(changed[i+1:], uint64(stamp.Add(century).UnixNano()))
		}
	}
	if slices.Equal(changed, encoded) {
		t.Fatalf("there is no time in %q", encoded)
	}
	return changed
}

// callEncoded calls a method of the cluster with encoded arguments, and returns the encoded result.
func callEncoded(t testing.TB, c caller, method string, args ...[]byte) []byte {
	params := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1+len(args)), clusterName)
	result, err := c.Call(t.Context(), method, append(params, slices.Concat(args...)...))
	check(t, err)
	return result
}

var (
	encodedZero = mpack.AppendUint(nil, 0)
	encodedNone = mpack.AppendArrayHeader(nil, 0)
)

// corrections writes servers that have received data with times from the future, and have corrected these. A later change
// then has replaced the data. In a replay without the correction, that change loses.
func (w writer) corrections(t *testing.T, dir string) {
	for path, change := range map[string]func(journaled, *testing.T) exchange{
		"recommender/inverted_index": journaled.correctRow,
		"graph/graph_wo_index":       journaled.correctNode,
		"graph/exact":                journaled.correctRecord,
	} {
		t.Run(path, func(t *testing.T) {
			j := w.startJournaled(t, w.sample(t, path), 2)
			read := change(j, t)
			if answer := fmt.Sprint(result[any](t, j.first, read)); !strings.Contains(answer, laterValue) {
				t.Fatalf("the later change has lost: %s", answer)
			}
			j.keep(t, filepath.Join(dir, path), []exchange{read})
		})
	}
}

// The values before and after a correction of times.
const earlierValue, laterValue = "outdated", "current"

func (j journaled) awaitCorrection(t *testing.T) {
	first := j.servers[0]
	first.await(t, "the server has corrected its times", func() bool {
		return strings.Contains(string(readFile(t, first.log)), "a clock was ahead")
	})
}

func (j journaled) correctRow(t *testing.T) (read exchange) {
	ids := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), "row")
	call[bool](t, j.first, "update_row", clusterName, "row", datum(map[string]any{"state": earlierValue}))
	callEncoded(t, j.first, "put_rows_here", encodedZero, postdate(t, callEncoded(t, j.first, "get_rows_here", ids)))
	j.awaitCorrection(t)

	call[bool](t, j.second, "clear_row", clusterName, "row")
	call[bool](t, j.second, "update_row", clusterName, "row", datum(map[string]any{"state": laterValue}))
	callEncoded(t, j.first, "put_rows_here", encodedZero, callEncoded(t, j.second, "get_rows_here", ids))
	return newExchange(t, "decode_row", "", "row")
}

func (j journaled) correctNode(t *testing.T) (read exchange) {
	const id = 900
	ids := mpack.AppendUint(mpack.AppendArrayHeader(nil, 1), id)
	change := func(c caller, value string) (nodes []byte) {
		call[bool](t, c, "update_node", clusterName, fmt.Sprint(id), map[string]string{"state": value})
		return callEncoded(t, c, "get_nodes_here", ids)
	}

	call[bool](t, j.first, "create_node_here", clusterName, fmt.Sprint(id))
	call[bool](t, j.second, "create_node_here", clusterName, fmt.Sprint(id))
	callEncoded(t, j.first, "put_nodes_here", postdate(t, change(j.first, earlierValue)), encodedNone, encodedNone)
	j.awaitCorrection(t)

	callEncoded(t, j.first, "put_nodes_here", change(j.second, laterValue), encodedNone, encodedNone)
	return newExchange(t, "get_node", "", fmt.Sprint(id))
}

func (j journaled) correctRecord(t *testing.T) (read exchange) {
	id := call[string](t, j.first, "create_node", clusterName)
	call[bool](t, j.first, "update_node", clusterName, id, map[string]string{"state": earlierValue})

	// A page is a raw with [log, position, whether more follows, records, server].
	answer := mpack.NewReader(callEncoded(t, j.first, "get_records_here", encodedZero, encodedZero))
	page := mpack.NewReader(mpack.Decode(&answer).Raw())
	fields := mpack.Decode(&page)
	fields.Array()
	for range 3 {
		fields.Skip()
	}
	check(t, fields.Err())
	records, err := page.Object()
	check(t, err)

	callEncoded(t, j.first, "put_records_here", mpack.AppendRaw(nil, postdate(t, records)), mpack.AppendRaw(nil, encodedNone))
	j.awaitCorrection(t)

	call[bool](t, j.first, "update_node", clusterName, id, map[string]string{"state": laterValue})
	return newExchange(t, "get_node", "", id)
}

// fresh writes a server of the method "items" whose users' last events seem to have arrived in the future, at another
// server. A replay takes their next events for copies of those, unless the journal marks them.
func (w writer) fresh(t *testing.T, dir string) {
	s := sample{"recommender", "items", `{"edition": 3, "method": "items", "parameter": {"repeats": true}}`}
	j := w.startJournaled(t, s, 2)
	calls := timelineCalls(t)
	for _, e := range calls.checkpointed {
		result[bool](t, j.second, e)
	}
	mix(t, j.servers...)

	file, err := modelfile.Read(saveTo(t, j.first, t.TempDir()))
	check(t, err)
	reader, err := file.Model()
	check(t, err)
	content, err := reader.Object()
	check(t, err)
	postdated := filepath.Join(t.TempDir(), modelFile)
	check(t, modelfile.Write(postdated, 0o600, file.System, postdate(t, content)))
	j.run(t, "cluster", "load", j.list, postdated, s.engine+"/"+clusterName)
	mix(t, j.servers...)

	for user := range len(calls.reads) {
		call[bool](t, j.first, "update_row", clusterName, fmt.Sprint("user", user), datum(map[string]any{"saw": "episode0"}))
	}
	j.keep(t, filepath.Join(dir, s.engine, s.name), calls.reads)
}
