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

// Files is the path of the directory in which a machine keeps model files and backups until they are loaded into
// servers.
type Files string

// abandonedFileAge is the age at which an uploaded file is deleted if no Model.Source has ever referred to it.
const abandonedFileAge = time.Hour

// Path returns the path of the model file or backup with the given name.
func (f Files) Path(file string) string { return filepath.Join(string(f), filepath.Base(file)) }

func (f Files) createDir() error { return files.MkdirAll(string(f)) }

// Append appends part to the named file, which must have exactly offset bytes so far. If last is set, it syncs the
// file, so that it survives a power failure.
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
		// Delete the incomplete file at once, because the disk may be full.
		_ = os.Remove(out.Name())
	}
	return err
}

// Add atomically writes content to the named file.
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

// Link adds the local file at path under the name file. It uses a hard link if it can, so the original file must
// never change.
func (f Files) Link(file, path string) error {
	if err := f.createDir(); err != nil {
		return err
	}
	if err := files.LinkOrCopy(path, f.Path(file)); err != nil {
		return err
	}

	// A hard link has the modification time of the original file. Reset it, or deleteUnneededFiles could delete the
	// file as abandoned.
	return os.Chtimes(f.Path(file), time.Time{}, time.Now())
}

// deleteUnneededFiles deletes the files that are not in the list needed. The list before has the files that were needed
// at the previous call. A file in neither list may be a new upload that no model refers to yet, so it is kept for
// abandonedFileAge.
func (f Files) deleteUnneededFiles(needed, before []string) {
	// The directory does not exist on most machines, and then there is nothing to delete.
	entries, _ := os.ReadDir(string(f))
	for _, e := range entries {
		info, err := e.Info()
		if err == nil && !slices.Contains(needed, e.Name()) && (slices.Contains(before, e.Name()) || time.Since(info.ModTime()) >= abandonedFileAge) {
			// A file that cannot be removed now is left for a later call.
			_ = os.Remove(f.Path(e.Name()))
		}
	}
}
