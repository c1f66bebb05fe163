package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A cluster accepts new servers whatever the size of its model. Backups can have such models, too.
func TestJoinWithLargeModel(t *testing.T) {
	need.CI(t)
	t.Parallel()
	s, file := joinWithModel(t, 4, 2<<20), filepath.Join(t.TempDir(), "backup.tar")
	s.Tool(t, "backup", file)
	s.Tool(t, "load", file)
	if info, err := os.Stat(file); err != nil || info.Size() < 8<<20 {
		t.Errorf("backup %+v, %v", info, err)
	}
}

// The model exceeds the largest message.
func TestJoinWithHugeModel(t *testing.T) {
	need.System(t)
	t.Parallel()
	joinWithModel(t, 18, 64<<20)
}

func TestTortureLargeModel(t *testing.T) {
	need.Torture(t)
	if limit := procinfo.MemoryLimit(); limit < 20<<30 {
		t.Skipf("two servers with such a model need 20 GiB, not %d bytes", limit)
	}
	t.Setenv("GOGC", "30") // for the servers
	joinWithModel(t, 48, 64<<20)
}

// joinWithModel starts a server, gives it a model that consists of n diffs of the given size,
// and starts another one, which copies the model.
func joinWithModel(t *testing.T, n, size int) *harness.Service {
	s := harness.StartEmbedded(t)
	g := &harness.Group{Name: "test", Location: s.Location}
	// Sessions last, because a busy machine needs long for gigabytes.
	options := []string{"-Z", "60", "-n", g.Name, "-f", harness.WriteFile(t, "config.json", `{"converter":{}}`)}
	first := g.Start(t, "jubaweight", porttest.Addr(t), options...)
	first.Active(t)
	first.Mix(t)
	c, err := rpc.Dial(t.Context(), first.Addr, harness.Timeout)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	diff, err := c.CallArgs(t.Context(), "get_diff", 0)
	if err != nil {
		t.Fatal(err)
	}
	version := diff[len(diff)-1]
	for i := range n {
		if _, err := c.Call(t.Context(), "put_diff", putWeights(i, size, version+byte(i))); err != nil {
			t.Fatal(err)
		}
	}
	second := g.Start(t, "jubaweight", porttest.Addr(t), options...)
	took := poll.Within(t, 5*time.Minute, "the second server is active", func() bool {
		return strings.Contains(second.Out.String(), "active created: ")
	})
	t.Logf("joined after %v", took)
	var got int
	if _, log, found := strings.Cut(second.Out.String(), "got model(serialized data) "); !found {
		t.Error("the second server has no model")
	} else if _, err := fmt.Sscan(log, &got); err != nil || got < n*size {
		t.Errorf("its model has %d bytes, want %d (%v)", got, n*size, err)
	}
	return s
}

// putWeights returns the arguments of put_diff for a diff of the weight service that sets the
// weights of long keys, different ones for each i.
func putWeights(i, size int, version byte) []byte {
	const length = 64 << 10
	key := []byte(strings.Repeat("x", length))
	// [[[documents, frequencies, frequencies of groups, lengths of groups, weights], [version]]]
	diff := make([]byte, 0, size+size/1000+100)
	diff = append(diff, "\x91\x92\x95\x00\x91\x80\x91\x80\x91\x80"...)
	diff = mpack.AppendMapHeader(diff, size/length)
	for j := range size / length {
		copy(key, fmt.Sprintf("%08d", i*size+j))
		diff = mpack.AppendFloat64(mpack.AppendRaw(diff, key), 1)
	}
	diff = append(diff, 0x91, version)
	return mpack.AppendRaw([]byte{0x91}, diff)
}
