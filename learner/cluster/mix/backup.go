package mix

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

const (
	// clientTimeout limits each request of a Client. The transfer of a model consists of many requests.
	clientTimeout = 20 * time.Second
	// mixTimeout limits a whole MIX that a Client has requested.
	mixTimeout = 10 * time.Minute
)

// Client copies models from and to the servers of a cluster, for tools that make backups.
type Client struct {
	certs *cert.Folder
	dial  func(ctx context.Context, addr string) (net.Conn, error)
	pool  *rpc.Pool

	// transfers is only used to make chunked calls, never to answer them.
	transfers chunkedTransfers
}

// NewClient returns a client that authenticates with certs. certs is nil if the cluster requires no authentication.
// dial is as in rpc.ClientOptions.
func NewClient(certs *cert.Folder, dial func(ctx context.Context, addr string) (net.Conn, error)) *Client {
	c := &Client{certs: certs, dial: dial, transfers: chunkedTransfers{partSize: partSize}}
	c.pool = c.newPool(clientTimeout)
	return c
}

func (c *Client) newPool(timeout time.Duration) *rpc.Pool {
	return rpc.NewPool(rpc.PoolOptions{Client: rpc.ClientOptions{
		Timeout: timeout, ConnectTimeout: clientTimeout, TLS: c.certs.Client, Dial: c.dial,
	}})
}

// Close closes all connections.
func (c *Client) Close() { c.pool.Close() }

// Ping returns an error unless the server at addr answers.
func (c *Client) Ping(ctx context.Context, addr string) error {
	_, err := c.pool.Call(ctx, addr, 0, "__ping__", mpack.AppendArrayHeader(nil, 0))
	if errors.Is(err, rpc.ErrMethodNotFound) {
		return nil
	}
	return err
}

// Mix makes the servers of a cluster share what they have learned. The server at addr leads the round.
func (c *Client) Mix(ctx context.Context, addr string) error {
	pool := c.newPool(mixTimeout)
	defer pool.Close()
	result, err := pool.Call(ctx, addr, 0, "do_mix", mpack.AppendArrayHeader(nil, 0))
	if err != nil {
		return err
	}
	r := mpack.NewReader(result)
	if done, err := r.Bool(); err != nil || !done {
		return errors.Join(err, errors.New("the MIX failed; see its log"))
	}
	return nil
}

// Missed returns the addresses of the servers that have missed the latest MIX. It asks the server at addr, which only knows
// them if it has led that MIX.
func (c *Client) Missed(ctx context.Context, addr string) (missed []string, err error) {
	result, err := c.pool.Call(ctx, addr, 0, "get_status", mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), ""))
	if err != nil {
		return nil, err
	}

	d := mpack.Decode(new(mpack.NewReader(result)))
	d.Map()
	d.Raw() // skip the key, which is the server's identity
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		if key, value := d.String(), d.String(); key == missedStatusKey {
			missed = strings.Split(value, ",")
		}
	}
	return missed, d.Err()
}

// Model returns a packed copy of the model of the server at addr.
func (c *Client) Model(ctx context.Context, addr string) ([]byte, error) {
	model, err := c.transfers.call(ctx, c.pool, addr, "get_model", nil, nil)
	return model, translateNoMethodError(err)
}

// Checkpoint returns a copy of the model of the server at addr. Unlike for Model, the server sends a checkpoint that it
// writes for this purpose, so that its clients' calls hardly wait.
func (c *Client) Checkpoint(ctx context.Context, addr string) ([]byte, error) {
	model, err := c.transfers.call(ctx, c.pool, addr, "get_checkpoint", nil, nil)
	return model, translateNoMethodError(err)
}

// Previous returns a copy of the model that the server at addr had in the given epoch, before its model was last
// replaced.
func (c *Client) Previous(ctx context.Context, addr string, epoch uint64) ([]byte, error) {
	return c.transfers.call(ctx, c.pool, addr, "get_previous", mpack.AppendUint(nil, epoch), nil)
}

// NewGeneration returns the version for a model that replaces that of a whole cluster. Its epoch is the given time in
// microseconds since 1970, so it is newer than any epoch that a server has had, including servers that are not running
// at present.
func NewGeneration(now time.Time) changes.ModelVersion {
	return changes.ModelVersion{Name: member.NewName(), Epoch: uint64(now.UnixMicro())}
}

// Load replaces the model of the server at addr by the model file that it reads from file, which has size bytes. The
// argument as is the version to give the new model. Load returns the version that the model has afterwards. The caller
// must pass the same version to all servers, and no MIX may run meanwhile.
func (c *Client) Load(ctx context.Context, addr string, as changes.ModelVersion, file io.Reader, size int64) (changes.ModelVersion, error) {
	result, err := c.sendFile(ctx, addr, "load_model", as.Append(nil), file, size)
	if err != nil {
		return as, err
	}
	r := mpack.NewReader(result)
	d := mpack.Decode(&r)
	as.Read(d)
	return as, d.Err()
}

// Stage sends file to the server at addr ahead of a Load, while the server still answers calls with its old model. That
// Load then needs no file. Stage only works in a cluster with a manifest.
func (c *Client) Stage(ctx context.Context, addr string, as changes.ModelVersion, file io.Reader, size int64) error {
	_, err := c.sendFile(ctx, addr, "stage_backup", mpack.AppendUint(nil, as.Name), file, size)
	return err
}

// sendFile calls method on the server at addr. The argument consists of head and the size bytes of file.
func (c *Client) sendFile(ctx context.Context, addr, method string, head []byte, file io.Reader, size int64) ([]byte, error) {
	argument := make([]byte, int64(len(head))+size)
	copy(argument, head)
	if _, err := io.ReadFull(file, argument[len(head):]); err != nil {
		return nil, fmt.Errorf("read the model: %w", err)
	}
	result, err := c.transfers.call(ctx, c.pool, addr, method, argument, nil)
	return result, translateNoMethodError(err)
}

// ErrMixer is the error for a server that does not use the linear mixer, and therefore cannot send or receive whole
// models.
var ErrMixer = errors.New("this is only possible with " + LinearMixer)

func translateNoMethodError(err error) error {
	// The server supports chunked calls, but not the method that was called through them.
	if outcome.Has(err, outcome.NoMethod) {
		return ErrMixer
	}
	return err
}
