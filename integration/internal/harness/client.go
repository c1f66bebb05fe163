package harness

import (
	"context"
	"errors"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Client calls a server, or a proxy, of any type.
type Client struct {
	T    testing.TB
	RPC  *rpc.Client
	Name string // the cluster's name
}

// Client connects to the server, for calls with the name of a cluster.
func (s *Server) Client(t testing.TB, cluster string) Client {
	t.Helper()
	return Client{t, s.Dial(t), cluster}
}

// Try makes a call that may fail.
func (c Client) Try(method string, args ...goldentest.Value) (goldentest.Value, error) {
	c.T.Helper()
	params := goldentest.Append(nil, append(goldentest.List{c.Name}, args...))
	answer, err := c.RPC.Call(c.T.Context(), method, params)
	if err != nil {
		return nil, err
	}
	return goldentest.Decode(answer)
}

// Do makes a call that must succeed.
func (c Client) Do(method string, args ...goldentest.Value) goldentest.Value {
	c.T.Helper()
	v, err := c.Try(method, args...)
	if err != nil {
		c.T.Fatalf("%s%v: %v", method, args, err)
	}
	return v
}

// Status is what a server reports of itself.
func (c Client) Status() goldentest.Map {
	c.T.Helper()
	return c.Do("get_status").(goldentest.Map)[0].Value.(goldentest.Map)
}

// Rows returns all ids, in order.
func (c Client) Rows() (ids []string) {
	c.T.Helper()
	for _, id := range c.Do("get_all_rows").(goldentest.List) {
		ids = append(ids, id.(string))
	}
	slices.Sort(ids)
	return ids
}

// Model saves the server's model and returns it.
func (c Client) Model() goldentest.List {
	c.T.Helper()
	path := c.Do("save", "counts").(goldentest.Map)[0].Value.(string)
	f, err := modelfile.Read(path)
	if err != nil {
		c.T.Fatal(err)
	}
	r, err := f.Model()
	if err != nil {
		c.T.Fatal(err)
	}
	model, err := goldentest.DecodeNext(&r)
	if err != nil {
		c.T.Fatal(err)
	}
	return model.(goldentest.List)
}

// CallRaw sends a request over a connection of its own and returns the error of the call.
// It copies nothing, so that this process does not disturb the measurement.
func CallRaw(addr string, request []byte, limit time.Duration) error {
	conn, err := net.DialTimeout("tcp", addr, limit)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(limit)); err != nil {
		return err
	}
	if _, err := conn.Write(request); err != nil {
		return err
	}
	head := make([]byte, 1024)
	n, err := conn.Read(head)
	if err != nil {
		return err
	}
	reply := mpack.NewReader(head[:n])
	d := mpack.Decode(&reply)
	d.Array()
	d.Uint64()
	d.Uint64()
	if d.Err() != nil || reply.SkipNil() {
		return d.Err()
	}
	return errors.New(d.String())
}

// CallOnce calls a server over a connection of its own.
func CallOnce(ctx context.Context, addr, method string, args ...any) ([]byte, error) {
	c, err := rpc.Dial(ctx, addr, Timeout)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.CallArgs(ctx, method, args...)
}

// LabelSum returns the number of data that a server of the cluster has learned.
func LabelSum(ctx context.Context, c *rpc.Client, name string) (sum int64, err error) {
	result, err := c.CallArgs(ctx, "get_labels", name)
	if err != nil {
		return 0, err
	}
	r := mpack.NewReader(result)
	n, err := r.MapHeader()
	if err != nil {
		return 0, err
	}
	for range n {
		if err := r.Skip(); err != nil {
			return 0, err
		}
		count, err := r.Int64()
		if err != nil {
			return 0, err
		}
		sum += count
	}
	return sum, nil
}

// statusValue returns one value of the only server in a get_status result.
func statusValue(t testing.TB, result []byte, key string) string {
	t.Helper()
	r := mpack.NewReader(result)
	n, err := r.MapHeader()
	if err != nil || n != 1 {
		t.Fatalf("%d servers: %v", n, err)
	}
	if err := r.Skip(); err != nil {
		t.Fatal(err)
	}
	pairs, err := r.MapHeader()
	if err != nil {
		t.Fatal(err)
	}
	for range pairs {
		k, err := r.String()
		if err != nil {
			t.Fatal(err)
		}
		v, err := r.String()
		if err != nil {
			t.Fatal(err)
		}
		if k == key {
			return v
		}
	}
	return ""
}
