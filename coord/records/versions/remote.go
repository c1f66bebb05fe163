package versions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The methods for versions. Each has a Request as JSON in a raw for its argument, and all but MethodRead return
// JSON in a raw.
const (
	MethodReport = "report_model"  // for servers in a cluster; returns a Report
	MethodList   = "list_versions" // for agents and standalone servers, like the next two; returns a Listing
	MethodRead   = "read_version"  // returns a part of a version's file, which is empty at the end
	MethodKeep   = "keep_version"  // returns the Version that has the present model

	// Only standalone servers have the following methods.
	MethodRollback = "restore_version" // returns an Undo. With an ID, it loads that upload in place of the version Number
	MethodCopy     = "copy_model"      // returns a Copy, whose ID is for MethodRead
)

// MethodUpload adds a part to a file for MethodRollback. Its arguments are the file's id, which is empty at first, and
// the part. It returns the id.
const MethodUpload = "upload_model"

// Request has the arguments of all methods.
type Request struct {
	ID     string `json:"id,omitempty"` // the id of the history or, for a standalone server, of a copy or an upload
	Number uint64 `json:"number,omitempty"`
	Offset int64  `json:"offset,omitempty"`
	Cause  string `json:"cause,omitempty"`
	// Examples is the number of examples that the uploaded model has learned.
	Examples uint64 `json:"examples,omitempty"`

	Hold  string  `json:"hold,omitempty"`  // the Hold in the model's manifest
	Epoch *uint64 `json:"epoch,omitempty"` // no version is needed if the model is past this epoch
	// Previous asks for the model that has ended with Epoch. Number is then the version that has replaced it, or 0.
	Previous bool `json:"previous,omitempty"`
}

// Listing is the result of MethodList.
type Listing struct {
	Entries []Entry `json:"entries"`
	Policy  Policy  `json:"policy,omitzero"` // only set by standalone servers
	// Spreading is set while the last entry is being copied to other machines.
	Spreading bool `json:"spreading,omitempty"`

	Lineage Lineage `json:"lineage,omitempty"` // only set by standalone servers
	Disk    Disk    `json:"disk,omitzero"`
	Stored  int64   `json:"stored,omitempty"`  // the size of all versions on Disk
	Failure string  `json:"failure,omitempty"` // why scheduled versions are not kept
}

// Shortfall returns why the machine cannot keep the versions that a policy demands, or "". size is the size of one version.
func (l Listing) Shortfall(size int64) string {
	switch {
	case l.Failure != "":
		return "no version is kept: " + l.Failure
	case l.Disk.Free < size+min(l.Disk.Total/20, 1<<30) && l.Disk.Total > 0: // checkpoints leave this much free
		return "the disk is too full for another version"
	case l.Disk.Total > 0 && l.Stored+size > l.Disk.room(l.Stored, size):
		return "the disk has no room for another version, so the oldest are deleted early: " + errNoRoom.Error()
	}
	return ""
}

// Undo is the version that holds a replaced model. Version is zero if the model had learned nothing, or if no version could be
// kept; Lacking then says why.
type Undo struct {
	activity.Version
	Lacking string `json:"lacking,omitempty"`
}

// Copy describes a model file in the memory of a server.
type Copy struct {
	ID   string `json:"id"`
	Size int64  `json:"size"`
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
		d.Tuple(&text)
		if d.Err() != nil || json.Unmarshal(text, &r) != nil || r.ID != "" && checkID(r.ID) != nil {
			return out, rpc.ErrArgument
		}
		result, err := do(ctx, r)
		return mpack.AppendRaw(out, result), err
	})
}

// partSize is the size of the results of MethodRead.
const partSize = 512 << 10

// HandleRead adds MethodRead to a server. read fills a part of the requested file, and returns its length.
func HandleRead(s *rpc.Server, read func(r Request, part []byte) (int, error)) {
	handle(s, MethodRead, func(_ context.Context, r Request) ([]byte, error) {
		part := make([]byte, partSize)
		n, err := read(r, part)
		return part[:n], err
	})
}

// Read fills part from the file of a version in the history id. It serves HandleRead.
func (s Store) Read(id string, r Request, part []byte) (int, error) {
	f, err := os.Open(s.Path(id, r.Number))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, Missing(r.Number)
	} else if err != nil {
		return 0, err
	}
	defer f.Close()
	n, err := f.ReadAt(part, r.Offset)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

// HandleUpload adds MethodUpload to a server.
func HandleUpload(s *rpc.Server, add func(id string, part []byte) (string, error)) {
	s.HandleUnbounded(MethodUpload, func(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		var id string
		var part []byte
		args := mpack.NewReader(req.Params)
		d := mpack.Decode(&args)
		d.Tuple(&id, &part)
		if d.Err() != nil || id != "" && checkID(id) != nil {
			return out, rpc.ErrArgument
		}
		id, err := add(id, part)
		return mpack.AppendRaw(out, id), err
	})
}

// Upload sends a model file to a standalone server, and returns its id.
func Upload(ctx context.Context, c *rpc.Client, content []byte) (id string, err error) {
	for part := range slices.Chunk(content, partSize) {
		result, err := c.CallArgs(ctx, MethodUpload, id, part)
		if err != nil {
			return "", err
		}
		r := mpack.NewReader(result)
		if id, err = r.String(); err != nil {
			return "", err
		}
	}
	return id, nil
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
func Download(ctx context.Context, c *rpc.Client, id string, v activity.Version, path string) error {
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
