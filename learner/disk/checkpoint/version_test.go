package checkpoint

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// The versions inside a model file count as later ones only if the checksum is right.
func TestVersionsInModel(t *testing.T) {
	head := modelfile.Head(modelfile.System{Type: "stat"}, []byte{0xc0})
	for _, offset := range []int{49, len(head) - 1} { // of the system data and of the user data
		for _, intact := range []bool{true, false} {
			dir, file := t.TempDir(), append(slices.Clone(head), 0xc0)
			file[offset] = 2
			if intact {
				binary.BigEndian.PutUint32(file[28:], crc32.ChecksumIEEE(slices.Concat(file[:28], file[32:])))
			}
			if err := os.WriteFile(path(dir, 1, models), file, 0o600); err != nil {
				t.Fatal(err)
			}
			var later *format.LaterError
			if _, err := List(dir); errors.As(err, &later) != intact {
				t.Errorf("byte %d, intact=%v: %v", offset, intact, err)
			}
		}
	}
}
