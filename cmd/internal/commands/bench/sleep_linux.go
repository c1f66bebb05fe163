package bench

import (
	"time"

	"golang.org/x/sys/unix"
)

// sleep sleeps more precisely than time.Sleep, which may take a millisecond
// longer.
func sleep(d time.Duration) {
	t := unix.NsecToTimespec(int64(d))
	_ = unix.Nanosleep(&t, nil) // the caller checks the clock, so an interruption is harmless
}
