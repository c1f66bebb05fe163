// Package backup saves what the clusters of an ensemble have in one file: configurations, ids
// and models. It also loads these models into running servers, of any number and with any
// addresses.
//
// The file is a tar archive, so that users can take out single models:
//
//	version.json                 the version of the format
//	coordination.db              the database of the coordination service
//	TYPE/NAME/HOST_PORT.jubatus  the model of a server, as in files of the method save
//	contents.json                these files with their checksums, and who owned which keys
package backup

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const (
	databaseName = "coordination.db"
	extension    = ".jubatus"
)

// Cluster is the type and the name of a cluster. A wanted model has the name that users know; see wanted.Record.Name.
type Cluster struct{ Type, Name string }

func (c Cluster) String() string { return c.Type + "/" + c.Name }

// Compare orders clusters by type and name.
func (c Cluster) Compare(other Cluster) int { return strings.Compare(c.String(), other.String()) }

// hasIDs reports whether the cluster's servers generate ids, which their models contain.
func (c Cluster) hasIDs() bool {
	t, ok := service.Lookup(c.Type)
	return ok && t.IDs
}

// ParseCluster reads what String returns.
func ParseCluster(text string) (c Cluster, err error) {
	c.Type, c.Name, _ = strings.Cut(text, "/")
	if _, ok := service.Lookup(c.Type); !ok || !coord.ValidName(c.Name) {
		return c, fmt.Errorf("%q is not a cluster: name it as TYPE/NAME, such as classifier/spam", text)
	}
	return c, nil
}

// Archive is a file with a backup, or with one model.
type Archive struct {
	file      *os.File // nil if the content is in memory
	content   *io.SectionReader
	database  *io.SectionReader
	models    map[Cluster][]model    // in the order of the file; a single model file has a Cluster without a name
	described map[string]description // the clusters that have models, by TYPE/NAME
	missing   []Cluster              // the clusters whose models a partial backup lacks

	deployments map[string]Deployment // the clusters that ran on ZooKeeper, by TYPE/NAME
	merged      *Merged               // the source of the archive, if Merged.Archive has made it
}

// model is the model file of a server.
type model struct {
	*io.SectionReader
	name   string          // the name of the file or of the archive's entry
	server manifest.Server // zero if it is not known
}

// Open opens a backup and verifies it. The file can also be a bare database, such as a snapshot of an etcd member, or a model
// file.
func Open(name string) (*Archive, error) {
	a := &Archive{models: make(map[Cluster][]model)}
	content, err := a.open(name)
	if err != nil {
		return nil, err
	}
	system, damaged := modelfile.Describe(name)
	if damaged == nil {
		a.models[Cluster{Type: system.Type}] = []model{{SectionReader: content, name: name}}
		return a, nil
	}
	if err := a.read(content); err != nil {
		defer a.Close()
		if errors.As(err, new(*format.LaterError)) {
			return nil, err
		}
		if damaged = modelfile.Unusable(name, damaged); !errors.Is(damaged, modelfile.ErrOtherFile) {
			return nil, damaged
		}
		return nil, fmt.Errorf("%s is not a model file, and not a backup, or is damaged: %w", name, err)
	}
	return a, nil
}

// open opens the named file, which stays open until Close is called.
func (a *Archive) open(name string) (*io.SectionReader, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		f.Close()
		return nil, err
	}
	a.file = f
	a.content = io.NewSectionReader(f, 0, info.Size())
	return a.content, nil
}

// Content returns a file from which Open reads the same models. It is valid until Close is called.
func (a *Archive) Content() io.ReaderAt { return a.content }

// Close closes the file.
func (a *Archive) Close() error {
	if a.file == nil {
		return nil
	}
	return a.file.Close()
}

// Clusters returns the clusters of which the backup has models, sorted.
func (a *Archive) Clusters() []Cluster {
	return slices.SortedFunc(maps.Keys(a.models), Cluster.Compare)
}

func (a *Archive) modelsOf(c Cluster) ([]model, error) {
	for _, c := range []Cluster{c, {Type: c.Type}} {
		if models := a.models[c]; len(models) > 0 {
			return models, nil
		}
	}
	if err := a.checkSaved(c.Type, c.Name); err != nil {
		return nil, err
	}
	return nil, errors.New("the backup has no model of " + c.String())
}

// layout returns the ring layout under which a cluster's models were saved. It is empty if no data need to be filtered by owner.
func (a *Archive) layout(c Cluster) manifest.Layout {
	if !c.keyed() || len(a.models[c]) < 2 {
		return manifest.Layout{}
	}
	if d := a.described[c.String()]; len(d.Tokens) > 0 {
		return manifest.Layout{Tokens: d.Tokens, Machines: d.Machines}
	}
	var servers manifest.Servers
	for _, m := range a.models[c] {
		servers = append(servers, m.server)
	}
	return byAddress(servers)
}

// read finds the database and the models in a file.
func (a *Archive) read(file *io.SectionReader) error {
	if isDatabase(file) {
		a.database = file
		return nil
	}
	names, entries, err := readEntries(file)
	if err != nil {
		return err
	}
	listed, err := a.verify(entries)
	if err != nil {
		return err
	}
	a.database = entries[databaseName]
	for _, name := range names {
		dir, base := path.Split(name)
		if path.Ext(base) != extension {
			continue
		}
		c, err := ParseCluster(strings.TrimSuffix(dir, "/"))
		if err != nil {
			return err
		}
		identity, err := coord.ParseIdentity(strings.TrimSuffix(base, extension))
		if err != nil {
			return err
		}
		f, ok := listed[name]
		if !ok && listed != nil {
			return fmt.Errorf("%s does not list %.200q", contentsName, name)
		}
		a.models[c] = append(a.models[c], model{entries[name], name, manifest.Server{Identity: identity, ID: f.Server}})
	}
	return nil
}

// verify checks the entries against the archive's list of contents, and returns the listed files by name. The result is nil for
// an old archive without that list.
func (a *Archive) verify(entries map[string]*io.SectionReader) (map[string]listedFile, error) {
	if entry := entries[versionName]; entry != nil {
		if _, err := readContents(versionName, entry); err != nil {
			return nil, err
		}
	} else if entries[contentsName] == nil {
		return nil, nil
	}
	if entries[contentsName] == nil {
		return nil, errors.New("it lacks " + contentsName)
	}
	c, err := readContents(contentsName, entries[contentsName])
	if err != nil {
		return nil, err
	}
	listed := make(map[string]listedFile)
	for _, f := range c.Files {
		if _, twice := listed[f.Name]; twice {
			return nil, fmt.Errorf("%s lists %.200q twice", contentsName, f.Name)
		}
		if err := f.verify(entries[f.Name]); err != nil {
			return nil, err
		}
		listed[f.Name] = f
	}
	for _, name := range c.Missing {
		cluster, err := ParseCluster(name)
		if err != nil {
			return nil, err
		}
		a.missing = append(a.missing, cluster)
	}
	a.described = c.Clusters
	a.deployments = c.ZooKeeper
	return listed, nil
}

// isDatabase reports whether a file begins like a database of etcd.
func isDatabase(file io.ReaderAt) bool {
	var magic [4]byte
	_, err := file.ReadAt(magic[:], 16)
	return err == nil && (string(magic[:]) == "\xed\xda\x0c\xed" || string(magic[:]) == "\xed\x0c\xda\xed")
}

var errTruncated = errors.New("its end is missing")

func readEntries(file *io.SectionReader) (names []string, entries map[string]*io.SectionReader, err error) {
	const trailer = 2 * 512 // bytes that end an archive
	entries = make(map[string]*io.SectionReader)
	r := tar.NewReader(file)
	for end := int64(0); ; {
		h, err := r.Next()
		switch {
		case err == io.EOF && file.Size()-end >= trailer && len(names) > 0:
			return names, entries, nil
		case err == io.EOF && len(names) == 0:
			return nil, nil, errors.New("it is empty")
		case err == io.EOF, errors.Is(err, io.ErrUnexpectedEOF):
			return nil, nil, errTruncated
		case err != nil:
			return nil, nil, err
		case h.Typeflag != tar.TypeReg:
			continue
		}
		start, err := file.Seek(0, io.SeekCurrent)
		name := path.Clean(h.Name)
		switch {
		case err != nil:
			return nil, nil, err
		case h.Size > file.Size()-start:
			return nil, nil, errTruncated
		case entries[name] != nil:
			return nil, nil, fmt.Errorf("it has %.200q twice", name)
		}
		names, entries[name], end = append(names, name), io.NewSectionReader(file, start, h.Size), start+h.Size
	}
}

// ExtractDatabase writes the database of the coordination service to a new temporary file, which
// the caller must remove.
func (a *Archive) ExtractDatabase() (name string, err error) {
	if a.database == nil {
		return "", errors.New("the file lacks " + databaseName + ": for a model file or a version, use jubatus cluster load or jubatus model create --from")
	}
	f, err := os.CreateTemp("", databaseName)
	if err != nil {
		return "", err
	}
	_, err = io.Copy(f, a.database)
	if err = errors.Join(err, f.Close()); err != nil {
		os.Remove(f.Name()) //nolint:errcheck // the first error is more useful
	}
	return f.Name(), err
}
