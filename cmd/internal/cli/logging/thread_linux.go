package logging

import "golang.org/x/sys/unix"

// threadID returns the id of the current thread.
func threadID() int { return unix.Gettid() }
