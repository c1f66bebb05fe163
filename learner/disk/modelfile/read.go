package modelfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"github.com/jubatus/jubatus-go/internal/files"
)

// Read reads a file and checks that it has the right format and is complete and
// intact. It allocates no more than the size of the file, whatever the header says.
// The error is a *Error.
func Read(path string) (*File, error) {
	r, size, err := open(path)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return read(r, size)
}

// ReadSaved is like Read for a file in a server's data directory. By default that is /tmp, where any account could plant a model,
// so it refuses another account's file in a public folder.
func ReadSaved(path string) (*File, error) {
	r, size, err := open(path)
	if err != nil {
		return nil, err
	}
	defer r.Close()

	// Check both the open file, which cannot be swapped anymore, and the folder's entry, which differs if it is a link.
	content, contentErr := r.Stat()
	entry, entryErr := os.Lstat(path)
	if err := errors.Join(contentErr, entryErr); err != nil {
		return nil, &Error{"cannot read input file", err}
	}
	dir := filepath.Dir(path)
	if files.Planted(dir, content) || files.Planted(dir, entry) {
		return nil, failure("%s belongs to another account, in a folder that everyone can write. "+
			"If you trust the file, make the server's account its owner, or the folder private", path)
	}
	return read(r, size)
}

func read(r io.Reader, size int64) (*File, error) {
	d := decoder{r: r}
	if err := d.head(size); err != nil {
		return nil, err
	}
	user := make([]byte, d.userSize)
	if err := readFull(r, user); err != nil {
		return nil, err
	}
	return d.file(user)
}

// Parse is like Read for the content of a file. The result aliases b.
func Parse(b []byte) (*File, error) {
	r := bytes.NewReader(b)
	d := decoder{r: r}
	if err := d.head(int64(len(b))); err != nil {
		return nil, err
	}
	return d.file(b[len(b)-r.Len():][:d.userSize])
}

// Copy checks a file like Read and writes it to w. It does not keep the model in memory.
func Copy(w io.Writer, path string) (System, error) {
	r, size, err := open(path)
	if err != nil {
		return System{}, err
	}
	defer r.Close()
	d := decoder{r: io.TeeReader(r, w)}
	if err := d.head(size); err != nil {
		return System{}, err
	}
	if _, err := io.CopyN(&d.sum, d.r, int64(d.userSize)); err != nil {
		return System{}, &Error{"cannot copy input file", err}
	}
	return d.end()
}

// Describe returns the system data of a file. It does not read the model, so it does not
// notice damage.
func Describe(path string) (System, error) {
	r, size, err := open(path)
	if err != nil {
		return System{}, err
	}
	defer r.Close()
	d := decoder{r: r}
	if err := d.head(size); err != nil {
		return System{}, err
	}
	return decodeSystem(d.system)
}

func open(path string) (f *os.File, size int64, err error) {
	// Opening a pipe must not wait for a writer.
	f, err = os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, 0, &Error{"cannot open input file", err}
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = errors.New("not a regular file")
	}
	if err != nil {
		f.Close()
		return nil, 0, &Error{"cannot read input file", err}
	}
	return f, info.Size(), nil
}

// decoder reads a file: the head, the user data, and the end.
type decoder struct {
	r        io.Reader
	program  Version
	system   []byte
	userSize uint64
	sum      checksum // the checksum of the bytes read so far
	stored   uint32
}

// checksum is the checksum of what is written to it.
type checksum uint32

func (c *checksum) Write(b []byte) (int, error) {
	*c = checksum(crc32.Update(uint32(*c), crc32.IEEETable, b))
	return len(b), nil
}

// head reads the header and the system data of a file of the given size.
func (d *decoder) head(size int64) error {
	var header [headerSize]byte
	if err := readFull(d.r, header[:]); err != nil {
		return err
	}
	d.program = Version{
		Major:       binary.BigEndian.Uint32(header[16:]),
		Minor:       binary.BigEndian.Uint32(header[20:]),
		Maintenance: binary.BigEndian.Uint32(header[24:]),
	}
	systemSize := binary.BigEndian.Uint64(header[32:])
	d.userSize = binary.BigEndian.Uint64(header[40:])
	rest := uint64(max(size-headerSize, 0))
	complete := systemSize <= rest && d.userSize <= rest-systemSize

	// A file of another format is reported as such, even if it is also too
	// short.
	switch format := binary.BigEndian.Uint64(header[8:]); {
	case string(header[:8]) != magic:
		return failure("invalid file format")
	case format != FormatVersion:
		return failure("invalid format version: %d, expected %d", format, FormatVersion)
	case d.program.Major != Program.Major:
		return failure("cannot load model file created before v1.0.0: %d.%d.%d",
			d.program.Major, d.program.Minor, d.program.Maintenance)
	case !complete:
		return &Error{"cannot read input file", io.ErrUnexpectedEOF}
	}
	d.stored = binary.BigEndian.Uint32(header[crcOffset:])
	d.system = make([]byte, systemSize)
	if err := readFull(d.r, d.system); err != nil {
		return err
	}
	d.sum = checksum(headerChecksum(header[:]))
	d.sum.Write(d.system)
	return nil
}

func (d *decoder) file(user []byte) (*File, error) {
	d.sum.Write(user)
	system, err := d.end()
	if err != nil {
		return nil, err
	}
	return &File{d.program, system, user}, nil
}

func (d *decoder) end() (System, error) {
	if uint32(d.sum) != d.stored {
		return System{}, failure("invalid crc32 checksum: %x, expected %x", uint32(d.sum), d.stored)
	}
	return decodeSystem(d.system)
}

func readFull(r io.Reader, b []byte) error {
	if _, err := io.ReadFull(r, b); err != nil {
		return &Error{"cannot read input file", err}
	}
	return nil
}

// ErrOtherFile is the error of Unusable for a file that is no model at all.
var ErrOtherFile = errors.New("is not a model file")

// Unusable returns the error for users about a file that could not be read. It distinguishes a damaged model from other files.
func Unusable(path string, err error) error {
	if !beginsLikeModel(path) {
		return fmt.Errorf("%s %w: %w", path, ErrOtherFile, Detailed(err))
	}
	return fmt.Errorf("%s is a damaged model file: %w", path, Detailed(err))
}

func beginsLikeModel(path string) bool {
	f, _, err := open(path)
	if err != nil {
		return false
	}
	defer f.Close()

	start := make([]byte, len(magic))
	return readFull(f, start) == nil && string(start) == magic
}
