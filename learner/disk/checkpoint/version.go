package checkpoint

import (
	"cmp"
	"encoding/binary"
	"io"
	"math"
	"os"
	"strings"
	"syscall"

	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The versions of a state file.
const (
	firstVersion = 1
	// timelineVersion is for the recommender "items". Releases before 1.6.0 would lose the order of its events.
	timelineVersion = 2
	// relationsVersion is for the anomaly detectors whose models have parts that releases before 1.6.0 would skip.
	relationsVersion = 2
	// copiesVersion is for stat from edition 2 on. Release 1.9.0 takes the model of a server with copies for damaged.
	copiesVersion = 3
	// clocksVersion is for the classifiers and regressions that look for clocks among their columns. Their state has members that
	// programs without this version would take for damage.
	clocksVersion = 4
)

// stateVersion returns the lowest format version that can express a model's state, so that earlier releases can open it if
// possible.
func stateVersion(system modelfile.System) byte {
	cfg, err := config.Parse([]byte(system.Config))
	if err != nil {
		return firstVersion
	}
	number, _, _ := edition.Read(cfg) // a server has accepted the configuration
	method, hasMethod := cfg.Member("method")

	supervised := system.Type == "classifier" || system.Type == "regression"
	adaptive := hasMethod && method.Str == "adaptive"
	if supervised && adaptive && number >= edition.Third {
		return clocksVersion
	}
	if system.Type == "recommender" && hasMethod && method.Str == "items" {
		return timelineVersion
	}
	if hasMethod && method.Str == "tails" && number >= edition.Third {
		return relationsVersion
	}
	if system.Type == "stat" && number >= edition.Second {
		return copiesVersion
	}
	return firstVersion
}

// checkVersion returns a *format.LaterError if a file of a checkpoint has a later format. Files that
// cannot be read are reported when they are loaded.
func checkVersion(path string) error {
	isState := strings.HasSuffix(path, states)
	if !isState && !strings.HasSuffix(path, models) {
		return nil
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil //nolint:nilerr // loading the file reports the error
	}
	defer f.Close()
	if isState {
		return format.CheckMagic(path, readAt(f, 0, len(magic)), magic)
	}
	return checkModelVersion(f)
}

// checkModelVersion checks the three versions in a model file, whose layout package modelfile
// describes.
func checkModelVersion(f *os.File) error {
	const headerSize = 48
	header := readAt(f, 0, headerSize)
	if len(header) < headerSize || string(header[:8]) != "jubatus\x00" {
		return nil
	}
	if err := format.Check(f.Name(), binary.BigEndian.Uint64(header[8:]), modelfile.FormatVersion); err != nil {
		return err
	}
	systemSize := min(binary.BigEndian.Uint64(header[32:]), math.MaxInt32)
	err := cmp.Or(
		format.Check("the system data in "+f.Name(), versionAt(f, headerSize), modelfile.SystemVersion),
		format.Check("the model in "+f.Name(), versionAt(f, headerSize+int64(systemSize)), modelfile.UserVersion))
	if err == nil {
		return nil
	}
	if _, damaged := modelfile.Copy(io.Discard, f.Name()); damaged != nil {
		return nil //nolint:nilerr // the checksum shows that the version is the result of damage
	}
	return err
}

// versionAt returns the first element of the array at an offset, or 0 if that is not a number.
func versionAt(f *os.File, offset int64) uint64 {
	r := mpack.NewReader(readAt(f, offset, 64))
	if _, err := r.ArrayHeader(); err != nil {
		return 0
	}
	version, err := r.Uint64()
	if err != nil {
		return 0
	}
	return version
}

func readAt(f *os.File, offset int64, n int) []byte {
	b := make([]byte, n)
	n, _ = f.ReadAt(b, offset) //nolint:errcheck // a short result is no later version
	return b[:n]
}
