// Package checkpoint keeps the last states of a server in a directory. A checkpoint is two
// files, named after the number of the first journal record that it does not contain:
//
//	checkpoint-0000000000000123.jubatus  the model, as servers save it
//	checkpoint-0000000000000123.state    what models lack, see engine.State
//
// The second begins with 8 bytes for the format and the CRC-32C of the rest, little-endian. It
// is written first, so a model always has its state.
package checkpoint

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

const (
	prefix = "checkpoint-"
	models = ".jubatus"
	states = ".state"

	magic      = "jubamem\x04" // ends with the latest version; see stateVersion
	nameSize   = len(magic) - 1
	headerSize = len(magic) + 4
	maxState   = 1 << 30
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func path(dir string, next uint64, kind string) string {
	return filepath.Join(dir, fmt.Sprintf(prefix+"%016d%s", next, kind))
}

// ModelPath returns the path of a checkpoint's model file.
func ModelPath(dir string, next uint64) string { return path(dir, next, models) }

// Write writes a checkpoint that contains all records before next. When it returns nil, the
// checkpoint is on disk. If it fails or the process stops, there is none.
func Write(dir string, next uint64, system modelfile.System, packed, rest []byte) error {
	if err := writeState(dir, next, stateVersion(system), rest); err != nil {
		return err
	}
	if err := modelfile.Write(path(dir, next, models), files.Private, system, packed); err != nil {
		return fmt.Errorf("write a checkpoint: %w", err)
	}
	return nil
}

// Adopt is like Write, but renames an existing model file in dir instead of writing one.
func Adopt(dir string, next uint64, model string, rest []byte) error {
	system, _ := modelfile.Describe(model) // a file that cannot be read is reported when it is loaded
	if err := writeState(dir, next, stateVersion(system), rest); err != nil {
		return err
	}
	if err := os.Rename(model, path(dir, next, models)); err != nil {
		return fmt.Errorf("write a checkpoint: %w", err)
	}
	return files.SyncDir(dir)
}

func writeState(dir string, next uint64, version byte, rest []byte) error {
	content := append([]byte(magic[:nameSize]), version)
	content = binary.LittleEndian.AppendUint32(content, crc32.Checksum(rest, castagnoli))
	if err := files.Replace(path(dir, next, states), append(content, rest...)); err != nil {
		return fmt.Errorf("write a checkpoint: %w", err)
	}
	return nil
}

// List returns the numbers of all checkpoints, the newest first. It fails if any has a later format
// than this program reads, so that such a checkpoint is never taken for a damaged one.
func List(dir string) ([]uint64, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("find checkpoints: %w", err)
	}
	var list []uint64
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), prefix) {
			continue
		}
		if err := checkVersion(filepath.Join(dir, e.Name())); err != nil {
			return nil, err
		}
		next, err := strconv.ParseUint(strings.TrimSuffix(e.Name()[len(prefix):], models), 10, 64)
		if err == nil && path(dir, next, models) == filepath.Join(dir, e.Name()) {
			list = append(list, next)
		}
	}
	slices.Sort(list)
	slices.Reverse(list)
	return list, nil
}

var errState = errors.New("the state that belongs to the model is damaged")

// Read reads a checkpoint.
func Read(dir string, next uint64) (f *modelfile.File, rest []byte, err error) {
	if f, err = modelfile.Read(path(dir, next, models)); err != nil {
		return nil, nil, err
	}
	if rest, err = State(dir, next); err != nil {
		return nil, nil, err
	}
	return f, rest, nil
}

// State reads what a checkpoint has besides the model.
func State(dir string, next uint64) ([]byte, error) {
	content, err := readState(dir, next)
	if err != nil {
		return nil, err
	}
	return content[headerSize:], nil
}

// readState returns the content of a checkpoint's state file, or an error if it is damaged.
func readState(dir string, next uint64) ([]byte, error) {
	content, err := files.Read(path(dir, next, states), maxState)
	if err != nil {
		return nil, err
	}
	if len(content) < headerSize || string(content[:nameSize]) != magic[:nameSize] {
		return nil, errState
	}

	known := content[nameSize] >= firstVersion && content[nameSize] <= magic[nameSize]
	intact := binary.LittleEndian.Uint32(content[len(magic):]) == crc32.Checksum(content[headerSize:], castagnoli)
	if !known || !intact {
		return nil, errState
	}
	return content, nil
}

// Keep deletes all checkpoints but the newest ones, and returns the number of the oldest that
// is left.
func Keep(dir string, newest int) (oldest uint64, err error) {
	list, err := List(dir)
	if err != nil {
		return 0, err
	}
	if len(list) > newest {
		for _, next := range list[newest:] {
			// Delete the model first, because a model file without its state would look like a damaged checkpoint.
			if err := errors.Join(os.Remove(path(dir, next, models)), os.Remove(path(dir, next, states))); err != nil {
				return 0, fmt.Errorf("delete an old checkpoint: %w", err)
			}
		}
		list = list[:newest]
	}
	if len(list) == 0 {
		return 0, nil
	}
	return list[len(list)-1], nil
}

// SetAside renames the files of a checkpoint that cannot be loaded, so that it does not count.
func SetAside(dir string, next uint64) error {
	for _, kind := range []string{models, states} {
		name := path(dir, next, kind)
		if err := os.Rename(name, name+".damaged"); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("rename a damaged checkpoint: %w", err)
		}
	}
	return nil
}

// RemoveRemains deletes the incomplete files of a process that was killed while it wrote a checkpoint.
func RemoveRemains(dir string) error {
	if err := files.RemoveRemains(filepath.Join(dir, prefix)); err != nil {
		return err
	}

	var err error
	for _, state := range files.Glob(dir, prefix+"*"+states) {
		_, missing := os.Stat(strings.TrimSuffix(state, states) + models)
		if errors.Is(missing, os.ErrNotExist) {
			err = errors.Join(err, os.Remove(state))
		}
	}
	return err
}
