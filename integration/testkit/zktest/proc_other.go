//go:build !linux

package zktest

import "syscall"

// dieWithParent returns nil, because only Linux can kill a process when its parent dies.
func dieWithParent() *syscall.SysProcAttr { return nil }
