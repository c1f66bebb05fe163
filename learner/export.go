package learner

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/versions"
)

// exportCopy holds an in-memory copy of a standalone server's model while a command downloads it, so that an export needs
// neither an archived version nor disk space.
type exportCopy struct {
	mu sync.Mutex
	id string

	// head is the header of the model file, and model its contents.
	head    []byte
	model   []byte
	release func()
	expiry  *time.Timer
}

// exportIdleTimeout is how long the copy of the model for an export is kept without being read.
const exportIdleTimeout = time.Minute

// copyModel copies the model in memory for a command that exports it, and returns the id and size with which the
// command downloads the copy. It drops any earlier copy. It handles versions.MethodCopy.
func (h *versionHistory) copyModel(ctx context.Context, _ versions.Request) (versions.Copy, error) {
	e := &h.exports
	if err := h.admission.checkReady(); err != nil {
		return versions.Copy{}, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.drop()
	if h.model.durable != nil {
		if err := h.model.durable.CheckMemory(); err != nil {
			return versions.Copy{}, err
		}
	}
	head, model, err := h.files.packModelWithFileHeader(ctx, "export")
	if err != nil {
		return versions.Copy{}, err
	}
	id := rand.Text()
	e.id = id
	e.model, e.release = model.Bytes, model.Release
	e.head = head
	e.expiry = time.AfterFunc(exportIdleTimeout, func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		if e.id == id {
			e.drop()
		}
	})
	return versions.Copy{ID: id, Size: int64(len(e.head) + len(e.model))}, nil
}

// drop releases the copy, if there is one. The caller must hold e.mu.
func (e *exportCopy) drop() {
	if e.id != "" {
		e.expiry.Stop()
		e.release()
		e.id = ""
		e.head, e.model = nil, nil
	}
}

// read reads from the copy with the given id as from a model file: it fills part with the bytes from offset on, and
// returns their number. The copy is dropped once its last byte has been read.
func (e *exportCopy) read(id string, part []byte, offset int64) (int, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	size := int64(len(e.head) + len(e.model))
	if id != e.id || offset < 0 || offset >= size {
		return 0, errors.New("another export has begun meanwhile, or this one has paused for a minute")
	}
	e.expiry.Reset(exportIdleTimeout)
	n := copy(part, e.head[min(offset, int64(len(e.head))):])
	n += copy(part[n:], e.model[max(offset-int64(len(e.head)), 0):])
	if offset+int64(n) == size {
		e.drop()
	}
	return n, nil
}
