package versions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The methods for versions. Each has a Request as JSON in a raw for its argument, and all but MethodRead return
// JSON in a raw.
const (
	MethodReport = "report_model"  // of servers in a cluster; returns a Report
	MethodList   = "list_versions" // of agents and standalone servers, like the next two; returns a Listing
	MethodRead   = "read_version"  // returns a part of its file, which is empty at the end
	MethodKeep   = "keep_version"  // returns the Version that has the present model

	MethodRollback = "restore_version" // of standalone servers; returns the Version that has the replaced model
)

// Request has the arguments of all methods.
type Request struct {
	ID     string `json:"id,omitempty"` // of the history; standalone servers have only one
	Number uint64 `json:"number,omitempty"`
	Offset int64  `json:"offset,omitempty"`
	Cause  string `json:"cause,omitempty"`

	Hold  string  `json:"hold,omitempty"`  // that the model's manifest has
	Epoch *uint64 `json:"epoch,omitempty"` // no version is needed once the model has left it
}

// Listing is the result of MethodList.
type Listing struct {
	Entries []Entry `json:"entries"`
	Policy  Policy  `json:"policy,omitzero"` // only of standalone servers
	// Spreading is set while the last entry is being copied to other machines.
	Spreading bool `json:"spreading,omitempty"`
}

// Handle adds a method with a Request and a result in JSON to a server.
func Handle[T any](s *rpc.Server, method string, do func(context.Context, Request) (T, error)) {
	handle(s, method, func(ctx context.Context, r Request) ([]byte, error) {
		result, err := do(ctx, r)
		if err != nil {
			return nil, err
		}
		return json.Marshal(result)
	})
}

func handle(s *rpc.Server, method string, do func(context.Context, Request) ([]byte, error)) {
	s.HandleUnbounded(method, func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		var text []byte
		var r Request
		args := mpack.NewReader(req.Params)
		d := mpack.Decode(&args)
		if d.Tuple(&text); d.Err() != nil || json.Unmarshal(text, &r) != nil || r.ID != "" && checkID(r.ID) != nil {
			return out, rpc.ErrArgument
		}
		result, err := do(ctx, r)
		return mpack.AppendRaw(out, result), err
	})
}

// partSize is the size of the results of MethodRead.
const partSize = 512 << 10

// HandleRead adds MethodRead to a server. path returns that of the requested version.
func HandleRead(s *rpc.Server, path func(Request) string) {
	handle(s, MethodRead, func(_ context.Context, r Request) ([]byte, error) {
		f, err := os.Open(path(r))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, Missing(r.Number)
		} else if err != nil {
			return nil, err
		}
		defer f.Close()
		part := make([]byte, partSize)
		n, err := f.ReadAt(part, r.Offset)
		if errors.Is(err, io.EOF) {
			err = nil
		}
		return part[:n], err
	})
}

// Missing returns the error for a version that does not exist.
func Missing(number uint64) error {
	return fmt.Errorf("there is no version %d; jubatus model history lists them", number)
}

func call(ctx context.Context, c *rpc.Client, method string, r Request) ([]byte, error) {
	text, _ := json.Marshal(r) // it has only strings and integers
	result, err := c.CallArgs(ctx, method, text)
	if err != nil {
		return nil, err
	}
	raw := mpack.NewReader(result)
	return raw.Raw()
}

// Call calls a method that Handle has added.
func Call[T any](ctx context.Context, c *rpc.Client, method string, r Request) (result T, err error) {
	text, err := call(ctx, c, method, r)
	if err == nil {
		err = json.Unmarshal(text, &result)
	}
	return result, err
}

// Download copies the file of a version to a path.
func Download(ctx context.Context, c *rpc.Client, id string, v Version, path string) error {
	f, err := files.Create(path, files.Private)
	if err != nil {
		return err
	}
	defer f.Discard()
	for r := (Request{ID: id, Number: v.Number}); r.Offset < v.Size; {
		part, err := call(ctx, c, MethodRead, r)
		if r.Offset += int64(len(part)); err == nil && (len(part) == 0 || r.Offset > v.Size) {
			err = fmt.Errorf("the file of version %d does not have %d bytes", v.Number, v.Size)
		}
		if err == nil {
			_, err = f.Write(part)
		}
		if err != nil {
			return err
		}
	}
	return f.Commit()
}
