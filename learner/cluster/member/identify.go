package member

import (
	"encoding/binary"
	"os"
	"path/filepath"

	"github.com/jubatus/jubatus-go/coord/records/saverecord"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// checksumOffset is the position of the checksum in a model file.
const checksumOffset = 28

// identifyFile reads the head of the model file at a path. The error is a *modelfile.Error.
func identifyFile(path string) (saverecord.File, error) {
	system, err := modelfile.Describe(path)
	if err != nil {
		return saverecord.File{}, err
	}

	var sum [4]byte
	f, err := os.Open(path)
	if err == nil {
		defer f.Close()
		_, err = f.ReadAt(sum[:], checksumOffset)
	}
	if err != nil {
		return saverecord.File{}, &modelfile.Error{Text: "cannot read input file", Cause: err}
	}
	return saverecord.File{Name: filepath.Base(path), Time: system.Time, Sum: binary.BigEndian.Uint32(sum[:])}, nil
}
