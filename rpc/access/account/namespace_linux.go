package account

import (
	"errors"
	"io/fs"
	"math"
	"os"
	"strconv"
	"strings"
	"sync"
)

// namespace describes the user namespace of a process.
type namespace struct {
	mapsAll  bool   // whether each account of the computer has an id of its own
	overflow uint64 // the id that the kernel reports for all other accounts
}

const defaultOverflow = 65534

var ownNamespace = sync.OnceValue(func() namespace {
	uidMap, err := os.ReadFile("/proc/self/uid_map")
	if errors.Is(err, fs.ErrNotExist) { // the kernel has no user namespaces
		return namespace{mapsAll: true}
	}
	overflow, _ := os.ReadFile("/proc/sys/kernel/overflowuid") // containers may hide it
	return parseNamespace(string(uidMap), string(overflow))
})

// parseNamespace reads the content of the files uid_map and overflowuid. See user_namespaces(7).
func parseNamespace(uidMap, overflowUID string) namespace {
	var mapped uint64
	for line := range strings.Lines(uidMap) {
		if fields := strings.Fields(line); len(fields) == 3 {
			length, _ := strconv.ParseUint(fields[2], 10, 32) // the kernel prints a number
			mapped += length
		}
	}

	overflow, err := strconv.ParseUint(strings.TrimSpace(overflowUID), 10, 32)
	if err != nil {
		overflow = defaultOverflow
	}
	return namespace{mapsAll: mapped == math.MaxUint32, overflow: overflow}
}

// hides reports whether an id can stand for any account outside the namespace.
func (n namespace) hides(uid uint64) bool { return !n.mapsAll && uid == n.overflow }
