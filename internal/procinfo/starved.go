package procinfo

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// Starved returns the total time for which the process's threads were ready to run, but had to wait for a processor. It
// is 0 if the system does not provide this information. It decreases when a thread ends.
func Starved() (total time.Duration) {
	const tasks = "/proc/self/task/"
	threads, err := os.ReadDir(tasks)
	if err != nil {
		return 0
	}
	for _, thread := range threads {
		if text, err := os.ReadFile(tasks + thread.Name() + "/schedstat"); err == nil {
			total += parseRunDelay(string(text))
		}
	}
	return total
}

// parseRunDelay returns the second number of a file schedstat, or 0 if there is none.
func parseRunDelay(schedstat string) time.Duration {
	fields := strings.Fields(schedstat)
	if len(fields) < 2 {
		return 0
	}
	nanoseconds, err := strconv.ParseInt(fields[1], 10, 64)
	if err != nil {
		return 0
	}
	return time.Duration(nanoseconds)
}
