// Package porttest finds ports for programs that cannot be given a listener.
package porttest

import (
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"testing"
)

// The range is below that from which the system picks ports for connections, and above those that
// browsers refuse, of which the highest is 10080.
const first, count = 10100, 9900

// tried is the number of ports that this process has considered. It uses none twice
// before it has been through the range.
var tried atomic.Int64

// Addr returns a free address of 127.0.0.1.
func Addr(t testing.TB) string {
	t.Helper()
	return addr(Reserve(t, 1))
}

// Reserve returns the first of n consecutive free TCP ports of 127.0.0.1. Until the test
// ends, no other test gets them, not even in another process.
func Reserve(t testing.TB, n int) int {
	t.Helper()
	for range count {
		port := first + (os.Getpid()*97+int(tried.Add(int64(n)))-n)%count
		if claim(t, port, n) {
			return port
		}
	}
	t.Fatal("all ports are taken")
	return 0
}

// claim reports whether ports are free. The UDP port with the same number is the lock.
func claim(t testing.TB, from, n int) bool {
	for port := from; port < from+n; port++ {
		lock, err := net.ListenPacket("udp4", addr(port))
		if err != nil {
			return false
		}
		t.Cleanup(func() { lock.Close() })
		if listening(port) {
			return false
		}
	}
	return true
}

// listening reports whether a program listens on a port. It does not try to listen: a child
// process that is being started would keep that socket open for a moment.
func listening(port int) bool {
	conn, err := net.Dial("tcp4", addr(port))
	if err == nil {
		conn.Close()
	}
	return err == nil
}

func addr(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }
