//go:build !linux

package visor

import (
	"context"
	"errors"
	"os"
	"syscall"
)

// This file has stubs for the functions that only work on Linux. On other systems, an agent identifies its children by
// process id, and does not adopt those of a previous agent.

var errUnsupported = errors.New("only supported on Linux")

type pidfd struct{}

func openPidfd(int) *pidfd { return nil }

func (*pidfd) wait(context.Context) error  { return errUnsupported }
func (*pidfd) signal(syscall.Signal) error { return errUnsupported }
func (*pidfd) close()                      {}

func startTime(int) (uint64, error) { return 0, errUnsupported }

func isAlive(int, uint64) bool       { return false }
func runsCommand(int, []string) bool { return false }
func findProcessByArgs([]string) int { return 0 }
func bootID() string                 { return "" }

func discardPrefix(*os.File, int64) error { return errUnsupported }

func firstKeptOffset(*os.File) int64 { return 0 }
