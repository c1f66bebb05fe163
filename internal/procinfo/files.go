package procinfo

import (
	"errors"
	"os"
	"syscall"
)

// Files returns how many files and connections the process has open, and how many it may have. Both are 0
// if the system does not provide this information.
func Files() (open, limit uint64) {
	var limits syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limits) != nil {
		return 0, 0
	}
	limit = uint64(limits.Cur) // it is signed on FreeBSD

	dir, err := os.Open("/proc/self/fd")
	if errors.Is(err, syscall.EMFILE) {
		return limit, limit
	}
	if err != nil {
		return 0, 0
	}
	defer dir.Close()

	names, err := dir.Readdirnames(0)
	if err != nil {
		return 0, 0
	}
	return uint64(len(names)), limit
}
