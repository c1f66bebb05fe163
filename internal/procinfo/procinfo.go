// Package procinfo describes the running process, as servers and proxies report it
// in their status and their logs.
package procinfo

import (
	"bytes"
	"os"
	"os/user"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/internal/version"
)

// Status returns the keys of a status that all servers and proxies have. protocol is
// the version of the original that the program corresponds to.
func Status(program, protocol string, started, now time.Time) map[string]string {
	virt, rss, shr := memory()
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	return map[string]string{
		"PROGNAME":        program,
		"VERSION":         protocol,
		"program_version": version.Program,
		"pid":             strconv.Itoa(os.Getpid()),
		"user":            User(),
		"VIRT":            number(virt),
		"RSS":             number(rss),
		"SHR":             number(shr),
		"clock_time":      number(now.Unix()),
		"start_time":      number(started.Unix()),
		"uptime":          number(now.Unix() - started.Unix()),
	}
}

// User returns the login name of the process's user, or the number if there is no
// name.
func User() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return strconv.Itoa(os.Getuid())
}

// memory returns the process's virtual, resident and shared memory in KiB, or
// zeros if the system does not provide this information.
func memory() (virt, rss, shr int64) {
	b, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0, 0, 0
	}
	return parseStatm(b, int64(os.Getpagesize()))
}

// parseStatm reads sizes in pages.
func parseStatm(b []byte, page int64) (virt, rss, shr int64) {
	fields := bytes.Fields(b)
	if len(fields) < 3 {
		return 0, 0, 0
	}
	var kib [3]int64
	for i := range kib {
		pages, err := strconv.ParseInt(string(fields[i]), 10, 64)
		if err != nil {
			return 0, 0, 0
		}
		kib[i] = pages * page / 1024
	}
	return kib[0], kib[1], kib[2]
}
