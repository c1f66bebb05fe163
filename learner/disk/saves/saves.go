// Package saves writes a server's model to files. Calls that save to the same file at
// the same time share the work. There are limits for the number of files, and for the
// space that they leave free.
package saves

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/packed"
)

// DefaultMax is the number of files that a server may have by default.
const DefaultMax = 1000

// Saver writes the model files of one server. Its fields must not be changed after the
// first call of Save.
type Saver struct {
	Copies *packed.Copies // packed copies of the model
	Prefix string         // the prefix of the files' paths; no other server uses it
	Max    int            // the limit on files; 0 means DefaultMax, and a negative value no limit
	Mode   os.FileMode    // the permissions of the files

	mu      sync.Mutex
	waiting map[string]*save // the saves that have not begun, by path
	current map[string]*save // the saves in progress, by path

	disk    sync.Mutex // held while a file is written; guards what follows
	counted bool       // whether number is known
	number  int        // the number of the server's files
	changed time.Time  // the directory's last change when it was read; zero if there may have been later ones
}

// save is one write of a file, which several calls may share.
type save struct {
	done chan struct{}
	err  error // set before done is closed
}

var errFailed = errors.New("the model cannot be saved")

// Save writes the model to a file whose path begins with s.Prefix. When it returns nil,
// the file is on disk and contains all changes before the call. The error is a
// *modelfile.Error, unless ctx has ended or the model cannot be packed.
func (s *Saver) Save(ctx context.Context, path string, system modelfile.System) error {
	w, first, before := s.join(path)
	if !first {
		select {
		case <-w.done:
			return w.err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if before != nil {
		<-before.done
	}
	s.begin(path, w)
	defer s.end(path, w)
	w.err = errFailed // if write panics
	w.err = s.write(context.WithoutCancel(ctx), path, system)
	return w.err
}

// join returns the next save to path. The first call that gets it must carry it out, once the save before has ended.
func (s *Saver) join(path string) (w *save, first bool, before *save) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.waiting[path]; w != nil {
		return w, false, nil
	}
	if s.waiting == nil {
		s.waiting, s.current = make(map[string]*save), make(map[string]*save)
	}
	w = &save{done: make(chan struct{})}
	s.waiting[path] = w
	return w, true, s.current[path]
}

func (s *Saver) begin(path string, w *save) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.waiting, path)
	s.current[path] = w
}

func (s *Saver) end(path string, w *save) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.current, path)
	close(w.done)
}

func (s *Saver) write(ctx context.Context, path string, system modelfile.System) error {
	s.disk.Lock()
	_, err := s.admit(path) // fail early, before the model is packed
	s.disk.Unlock()
	if err != nil {
		return err
	}
	model, err := s.Copies.Get(ctx)
	if err != nil {
		return err
	}
	defer model.Release()
	s.disk.Lock()
	defer s.disk.Unlock()
	isNew, err := s.admit(path)
	if err != nil {
		return err
	}
	if err := CheckSpace(filepath.Dir(path), int64(len(model.Bytes))); err != nil {
		return err
	}
	if err := modelfile.Write(path, s.Mode, system, model.Bytes); err != nil {
		return err
	}
	if isNew {
		s.number++
	}
	return nil
}
