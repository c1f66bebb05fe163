package wanted

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
)

// Files is the directory in which a machine keeps sources until they are loaded.
type Files string

// abandonedFileAge is the age at which a file is deleted that no model has had as its source.
const abandonedFileAge = time.Hour

// Path returns the path of a source's file.
func (f Files) Path(file string) string { return filepath.Join(string(f), filepath.Base(file)) }

func (f Files) createDir() error { return files.MkdirAll(string(f)) }

// Append adds a part to a file that has offset bytes. After the last one, the file survives a power failure.
func (f Files) Append(file string, offset int64, part []byte, last bool) error {
	if file == "" || len(file) > 64 || strings.Trim(file, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") != "" {
		return fmt.Errorf("%.100q is not the name of a source", file)
	}
	if err := f.createDir(); err != nil {
		return err
	}
	out, err := os.OpenFile(f.Path(file), os.O_WRONLY|os.O_CREATE|os.O_APPEND, files.Private)
	if err != nil {
		return err
	}
	defer out.Close()
	if info, err := out.Stat(); err != nil || info.Size() != offset {
		return errors.Join(err, errors.New("a part of the file is missing"))
	}
	if _, err = out.Write(part); err == nil && last {
		files.Await(string(f))
		err = errors.Join(out.Sync(), files.SyncDir(string(f)), files.SyncDir(filepath.Dir(string(f))))
	}
	if err != nil {
		_ = os.Remove(out.Name()) // the disk may be full
	}
	return err
}

// Add writes a whole file.
func (f Files) Add(file string, content io.Reader) error {
	if err := f.createDir(); err != nil {
		return err
	}
	out, err := files.Create(f.Path(file), files.Private)
	if err != nil {
		return err
	}
	defer out.Discard()
	if _, err := io.Copy(out, content); err != nil {
		return err
	}
	return out.Commit()
}

// Link adds a file of this machine that never changes. That usually needs no space.
func (f Files) Link(file, path string) error {
	if err := f.createDir(); err != nil {
		return err
	}
	if err := files.LinkOrCopy(path, f.Path(file)); err != nil {
		return err
	}
	return os.Chtimes(f.Path(file), time.Time{}, time.Now()) // so that it is not abandoned yet
}

// deleteUnneeded deletes the files that are not needed, if they were before or are abandoned.
func (f Files) deleteUnneeded(needed, before []string) {
	entries, _ := os.ReadDir(string(f)) // most machines have no directory
	for _, e := range entries {
		info, err := e.Info()
		if err == nil && !slices.Contains(needed, e.Name()) && (slices.Contains(before, e.Name()) || time.Since(info.ModTime()) >= abandonedFileAge) {
			_ = os.Remove(f.Path(e.Name())) // the next sweep does it
		}
	}
}
