package coord_test

import (
	"context"
	"io"
	"log/slog"
	"testing"

	"go.uber.org/goleak"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// limit is how long a test waits for something that should happen at once.
const limit = poll.Limit

var quiet = slog.New(slog.NewTextHandler(io.Discard, nil))

// open returns a client of a fake, which is closed when the test ends.
func open(t *testing.T, f *coordtest.Fake) *coordtest.FakeClient {
	c := f.Open()
	t.Cleanup(func() { c.Close() })
	return c
}

// cluster returns a fake with the tree of the cluster classifier/c prepared.
func cluster(t *testing.T) (*coordtest.Fake, *coordtest.FakeClient) {
	f := coordtest.NewFake()
	c := open(t, f)
	if err := coord.Prepare(t.Context(), c, "classifier", "c"); err != nil {
		t.Fatal(err)
	}
	return f, c
}

// exists reports whether a node exists, and its owner.
func exists(t *testing.T, c coord.Coordinator, path string) (owner string, ok bool) {
	t.Helper()
	n, err := c.Get(context.Background(), path)
	return n.Owner, err == nil
}
