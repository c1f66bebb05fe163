// Package modelfile reads and writes .jubatus files, which contain saved
// models. A file has a header of 48 bytes, system data that describe the
// model, and user data with the model itself. All numbers in the header are
// big-endian:
//
//	offset  size   field
//	     0     8   "jubatus" and a zero byte
//	     8     8   format version, 1
//	    16   3*4   program version: major, minor, maintenance
//	    28     4   CRC-32 (IEEE) of everything else
//	    32     8   S, size of the system data
//	    40     8   U, size of the user data
//	    48     S   [1, time, type, id, configuration]
//	  48+S     U   [1, model]
//
// System data and user data are MessagePack. Anything after them is ignored.
package modelfile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/jubatus/jubatus-go/internal/errno"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/itemsconfig"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/mpack/plain"
)

// Versions written to files. Files with other versions are rejected, except
// that the minor and maintenance numbers of the program may differ.
const (
	FormatVersion = 1
	SystemVersion = 1
	UserVersion   = 1
)

const (
	magic      = "jubatus\x00"
	headerSize = 48
	crcOffset  = 28
)

// Version is the version of the program that wrote a file.
type Version struct{ Major, Minor, Maintenance uint32 }

// Program is the program version written to files: that of the original
// implementation with the same format.
var Program = Version{1, 1, 1}

// System describes the model in a file.
type System struct {
	Version uint64 // the format of the system data; Write always writes SystemVersion
	Time    int64  // when it was saved, Unix seconds
	Type    string // the type of the service
	ID      string // the id that the client has passed to save
	Config  string // the configuration, byte for byte
}

// File is the content of a file with a correct checksum.
type File struct {
	Program Version
	System  System
	User    []byte // the user data
}

// Error is the error of a file that could not be read or written. Clients
// receive its text; Cause has the details, if any. Error does not unwrap to
// Cause: a MessagePack type error in a file must not be reported as a type
// error in the arguments of the call.
type Error struct {
	Text  string
	Cause error
}

func (e *Error) Error() string { return e.Text }

// Diagnostic returns the error as it is logged, with its cause.
func (e *Error) Diagnostic() string {
	text := config.RuntimeError(e.Text).Diagnostic()
	if e.Cause != nil {
		text += "\n    (#0) Error: " + errno.Text(e.Cause)
	}
	return text
}

// Detailed adds the cause to the text of an *Error that has one.
func Detailed(err error) error {
	if file, ok := errors.AsType[*Error](err); ok && file.Cause != nil {
		return fmt.Errorf("%w: %w", err, file.Cause)
	}
	return err
}

func failure(format string, args ...any) error {
	return &Error{Text: fmt.Sprintf(format, args...)}
}

// Head returns the bytes that precede the packed model in a file.
func Head(s System, model []byte) []byte {
	system := plain.Append(nil, []any{SystemVersion, s.Time, s.Type, s.ID, s.Config})

	userHead := mpack.AppendArrayHeader(nil, 2)
	userHead = mpack.AppendUint(userHead, UserVersion)

	head := make([]byte, 0, headerSize+len(system)+len(userHead))
	head = append(head, magic...)
	head = binary.BigEndian.AppendUint64(head, FormatVersion)
	head = binary.BigEndian.AppendUint32(head, Program.Major)
	head = binary.BigEndian.AppendUint32(head, Program.Minor)
	head = binary.BigEndian.AppendUint32(head, Program.Maintenance)
	head = binary.BigEndian.AppendUint32(head, 0) // the checksum
	head = binary.BigEndian.AppendUint64(head, uint64(len(system)))
	head = binary.BigEndian.AppendUint64(head, uint64(len(userHead)+len(model)))
	head = append(head, system...)

	head = append(head, userHead...)
	crc := headerChecksum(head)
	crc = crc32.Update(crc, crc32.IEEETable, head[headerSize:])
	crc = crc32.Update(crc, crc32.IEEETable, model)
	binary.BigEndian.PutUint32(head[crcOffset:], crc)
	return head
}

func headerChecksum(header []byte) uint32 {
	crc := crc32.Update(0, crc32.IEEETable, header[:crcOffset])
	return crc32.Update(crc, crc32.IEEETable, header[crcOffset+4:headerSize])
}

// Check returns an error unless the model has the given service type and
// configuration. The configuration is passed both as text and parsed.
func (f *File) Check(typ, text string, cfg *config.Value) error {
	if err := f.CheckType(typ); err != nil {
		return err
	}
	saved, err := config.Parse([]byte(f.System.Config))
	if err != nil {
		return &Error{Text: err.Error(), Cause: err}
	}
	// Whether answers are evaluated, and how they wait for labels, makes no difference to the model. Nor do the options
	// of the recommender "items".
	essential := func(c *config.Value) *config.Value {
		return edition.Implicit(itemsconfig.Without(c)).Without("evaluate").Without("label_timeout").Without("default_label")
	}
	if !config.Equal(essential(saved), essential(cfg)) {
		return failure("server config mismatched: %s, expected %s", f.System.Config, text)
	}
	return nil
}

// CheckType is like Check for a server that takes its configuration from the
// file.
func (f *File) CheckType(typ string) error {
	if f.System.Version != SystemVersion {
		return failure("invalid system data version: saved version: %d, expected %d", f.System.Version, SystemVersion)
	}
	if f.System.Type != typ {
		return failure("server type mismatched: %s, expected %s", f.System.Type, typ)
	}
	return nil
}

// Model checks that the user data are well-formed MessagePack and returns a
// reader at the start of the model.
func (f *File) Model() (mpack.Reader, error) {
	all := mpack.NewReader(f.User)
	if err := all.Skip(); err != nil {
		return all, &Error{Text: err.Error(), Cause: err}
	}
	r := mpack.NewReader(f.User)
	n, err := r.ArrayHeader()
	if err != nil {
		return r, Broken(err)
	}
	if n != 2 {
		return r, failure("invalid user container")
	}
	version, err := r.Uint64()
	if err != nil {
		return r, Broken(err)
	}
	if version != UserVersion {
		return r, failure("user data version mismatched: %d, expected %d", version, UserVersion)
	}
	return r, nil
}

// Broken returns the error for a model that its engine cannot decode.
func Broken(cause error) error { return &Error{Text: "user data is broken", Cause: cause} }

// decodeSystem decodes system data. Fields that are missing stay zero, since
// the data are a lenient structure.
func decodeSystem(data []byte) (s System, err error) {
	all := mpack.NewReader(data)
	if err := all.Skip(); err != nil {
		return s, &Error{Text: err.Error(), Cause: err}
	}
	r := mpack.NewReader(data)
	n, err := r.ArrayHeader()
	for i := 0; i < n && err == nil; i++ {
		switch i {
		case 0:
			s.Version, err = r.Uint64()
		case 1:
			s.Time, err = r.Int64()
		case 2:
			s.Type, err = r.String()
		case 3:
			s.ID, err = r.String()
		case 4:
			s.Config, err = r.String()
		default:
			err = r.Skip()
		}
	}
	if err != nil {
		return s, &Error{Text: "system data is broken", Cause: err}
	}
	return s, nil
}
