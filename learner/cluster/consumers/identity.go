package consumers

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/files"
)

// This file computes the numbers by which consumers recognize a model, and notice that it was cleared or replaced.

// identityFile is a file in a standalone server's state directory. It contains a random text that identifies the model.
const identityFile = "identity"

// IdentifyDirectory makes the identity of a standalone server's model depend on its state directory: on the text in
// identityFile, and on the directory's inode, which a copy does not share. If the disk is full, the identity lasts only
// as long as the process. IdentifyDirectory must be called before the server serves.
func (s *Service) IdentifyDirectory(state string) {
	path := filepath.Join(state, identityFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		text = []byte(s.server.Incarnation)
		err = files.Replace(path, text)
	}

	var dir syscall.Stat_t
	if err == nil && syscall.Stat(state, &dir) == nil {
		s.directoryID = fmt.Sprint(string(text), dir.Ino)
	}
}

// identity returns the number from which positions.State.Model is derived. A copy of a state directory gets another number, and
// so does a backup in a new cluster of "jubatus up".
func (s *Service) identity(ctx context.Context) (uint64, error) {
	switch c := s.server.Cluster; {
	case c == nil:
		return digest(cmp.Or(s.directoryID, s.server.Incarnation)), nil
	case c.Certs != nil && c.Wanted != "": // the cluster of a wanted model changes with a promotion
		return digest(c.Certs.Cluster(), c.Member.Store.Type, c.Wanted), nil
	}
	id, err := s.readClusterID(ctx)
	return digest(id), err
}

// readClusterID returns the result of coord.ID. Without a manifest, only consumers need that id, so it is read on demand.
func (s *Service) readClusterID(ctx context.Context) (string, error) {
	c := s.server.Cluster
	if id := c.Member.Service(); id != "" {
		return id, nil
	}
	if id := s.clusterID.Load(); id != nil {
		return *id, nil
	}

	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	tree := c.Member.Store
	id, err := coord.ID(ctx, tree.Coordinator, tree.Type, tree.Name)
	if err != nil {
		return "", err
	}
	if first := s.clusterID.CompareAndSwap(nil, &id); first && c.Identified != nil {
		c.Identified(id)
	}
	return id, nil
}

// epoch returns positions.State.Epoch. The model is locked for reading.
func (s *Service) epoch() uint64 {
	epoch := s.server.Model.Version().Epoch
	switch c := s.server.Cluster; {
	case c == nil:
		return digest(s.server.Incarnation, epoch)
	case c.Member.Epochs:
		return digest(c.Member.Service(), epoch)
	case c.Linear:
		return digest(c.Member.Store.Name, epoch)
	}
	return 0
}

// digest returns a hash of the values. The hash is never 0.
func digest(values ...any) uint64 {
	sum := sha256.Sum256(fmt.Appendln(nil, values...))
	return binary.BigEndian.Uint64(sum[:]) | 1
}
