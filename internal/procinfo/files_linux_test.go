package procinfo

import (
	"syscall"
	"testing"
)

// Counting needs a descriptor itself, which a process at its limit does not get.
func TestFilesAtTheLimit(t *testing.T) {
	var usual syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &usual); err != nil {
		t.Fatal(err)
	}
	if open, limit := Files(); open < 3 || open >= limit || limit != usual.Cur {
		t.Errorf("%d of %d files are open, with a limit of %d", open, limit, usual.Cur)
	}

	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 3, Max: usual.Max}); err != nil {
		t.Fatal(err)
	}
	open, limit := Files()
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &usual); err != nil {
		t.Fatal(err)
	}
	if open != 3 || limit != 3 {
		t.Errorf("%d of %d files are open, want 3 of 3", open, limit)
	}
}
