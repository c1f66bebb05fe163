package backup

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// Save writes a backup. saveDatabase writes the database of the coordination service to a path, and saveModels adds models,
// unless it is nil. If anything fails, an earlier file stays as it is. If Servers.Save has added only some models, partialSuffix
// is appended to the backup's name, and the error says so.
func Save(name string, saveDatabase func(path string) error, saveModels func(to *Writer) error) error {
	f, err := files.Create(name, files.Private)
	if err != nil {
		return err
	}
	defer f.Discard()
	to := &Writer{file: f.File, tar: tar.NewWriter(f), contents: contents{Version: version, Clusters: map[string]description{}}}
	to.contents.ZooKeeper = map[string]Deployment{}
	database := f.Name() + ".db"
	defer os.Remove(database) //nolint:errcheck // it may not exist
	if err := to.json(versionName, contents{Version: version}); err != nil {
		return err
	}
	if err := saveDatabase(database); err != nil {
		return err
	}
	if err := to.database(database); err != nil {
		return err
	}

	var incomplete *incompleteError
	if saveModels != nil {
		if err := saveModels(to); err != nil && !errors.As(err, &incomplete) {
			return err
		}
	}
	if err := to.json(contentsName, to.contents); err != nil {
		return err
	}
	if err := to.tar.Close(); err != nil {
		return err
	}

	if incomplete == nil {
		return f.Commit()
	}
	partial := name + partialSuffix
	if err := f.CommitAs(partial); err != nil {
		return errors.Join(incomplete, err)
	}
	return fmt.Errorf("%w\n%s was not written. The other models are in %s, which lacks %s", incomplete, name, partial, Arguments(incomplete.missing))
}

// Writer writes an archive.
type Writer struct {
	file     *os.File
	tar      *tar.Writer
	contents contents
}

// entry writes a file to the archive without adding it to the list of contents.
func (w *Writer) entry(name string, size int64, content io.Reader) error {
	err := w.tar.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o600, ModTime: time.Now()})
	if err == nil {
		_, err = io.Copy(w.tar, content)
	}
	if err == nil {
		err = w.tar.Flush()
	}
	return err
}

func (w *Writer) json(name string, c contents) error {
	for _, d := range c.Clusters {
		if len(d.Machines) > 0 {
			c.Version = machinesVersion
		}
	}

	text, err := json.MarshalIndent(c, "", "  ")
	if err != nil {
		return err
	}
	return w.entry(name, int64(len(text)), bytes.NewReader(text))
}

// add writes an entry and lists it with its checksum.
func (w *Writer) add(f listedFile, content io.Reader) error {
	hash := sha256.New()
	err := w.entry(f.Name, f.Size, io.TeeReader(content, hash))
	f.SHA256 = hex.EncodeToString(hash.Sum(nil))
	w.contents.Files = append(w.contents.Files, f)
	return err
}

func (w *Writer) database(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return w.add(listedFile{Name: databaseName, Size: info.Size()}, f)
}

func (w *Writer) model(c Cluster, from manifest.Server, config string, model []byte) error {
	file, size := modelFile(modelfile.System{Time: time.Now().Unix(), Type: c.Type, ID: c.Name, Config: config}, model)
	return w.add(listedFile{Name: c.String() + "/" + from.Identity.String() + extension, Size: size, Server: from.ID}, file)
}

// mark returns a function that removes the entries which are added from now on.
func (w *Writer) mark() (rewind func() error, err error) {
	listed := len(w.contents.Files)
	size, err := w.file.Seek(0, io.SeekCurrent)
	return func() error {
		w.contents.Files, w.tar = w.contents.Files[:listed], tar.NewWriter(w.file)
		if _, err := w.file.Seek(size, io.SeekStart); err != nil {
			return err
		}
		return w.file.Truncate(size)
	}, err
}

func modelFile(system modelfile.System, model []byte) (file io.Reader, size int64) {
	head := modelfile.Head(system, model)
	return io.MultiReader(bytes.NewReader(head), bytes.NewReader(model)), int64(len(head) + len(model))
}
