//go:build !linux

package logging

import "os"

// threadID returns the process id, because thread ids are not available on this
// system.
func threadID() int { return os.Getpid() }
