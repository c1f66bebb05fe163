package harness

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// Network is a network of machines, to which this process belongs, too.
type Network struct {
	Bin      string
	Machines []*Machine
	last     int // the last address assigned to a machine
}

// OutsideIP is this process's address. The machines have the addresses that the
// documentation uses.
const OutsideIP = "192.168.0.1"

// StartNetwork creates a network of n machines.
func StartNetwork(t testing.TB, n int) *Network {
	t.Helper()
	s := &Network{Bin: Links(t), last: 10}

	// Without a hardware address of its own, a bridge takes the lowest one of its ports. Adding a machine could then
	// change it, and the others' packets to this process would be lost for seconds, until their ARP entries expire.
	RunTool(t, "ip", "link", "add", "jubatus0", "address", "02:00:00:00:00:01", "type", "bridge")
	RunTool(t, "ip", "addr", "add", OutsideIP+"/24", "dev", "jubatus0")
	RunTool(t, "ip", "link", "set", "jubatus0", "up")

	for range n {
		s.Add(t)
	}
	return s
}

// Address returns a new address.
func (s *Network) Address() string {
	s.last++
	return fmt.Sprint("192.168.0.", s.last)
}

// Add adds a machine.
func (s *Network) Add(t testing.TB) *Machine {
	t.Helper()
	m := &Machine{IP: s.Address(), Dir: t.TempDir(), Bin: s.Bin}
	m.Port, m.Cable = fmt.Sprint("port", s.last), fmt.Sprint("cable", s.last)
	holder := exec.Command("unshare", "--net", "sleep", "infinity")
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = holder.Process.Kill()
		_ = holder.Wait()
	})
	m.inner = holder.Process.Pid
	own := Namespace(os.Getpid())
	poll.Until(t, "the namespace", func() bool {
		m.space = Namespace(m.inner)
		return m.space != "" && m.space != own
	})
	t.Cleanup(func() { m.Kill(t) })
	RunTool(t, "ip", "link", "add", m.Port, "type", "veth", "peer", "name", m.Cable)
	RunTool(t, "ip", "link", "set", m.Port, "master", "jubatus0", "up")
	RunTool(t, "ip", "link", "set", m.Cable, "netns", strconv.Itoa(m.inner))
	m.Run(t, "ip", "link", "set", "lo", "up")
	m.Run(t, "ip", "addr", "add", m.IP+"/24", "dev", m.Cable)
	m.Run(t, "ip", "link", "set", m.Cable, "up")
	s.Machines = append(s.Machines, m)
	return m
}

// Move gives all machines other addresses.
func (s *Network) Move(t testing.TB, ips ...string) {
	t.Helper()
	for _, m := range s.Machines {
		m.Run(t, "ip", "addr", "flush", "dev", m.Cable)
	}
	for i, m := range s.Machines {
		m.IP = ips[i]
		m.Run(t, "ip", "addr", "add", m.IP+"/24", "dev", m.Cable)
	}
	// Machines would announce this by ARP.
	RunTool(t, "ip", "neigh", "flush", "all")
	for _, m := range s.Machines {
		m.Run(t, "ip", "neigh", "flush", "all")
	}
}

// Cut disconnects a machine from the network.
func (s *Network) Cut(t testing.TB, i int) {
	RunTool(t, "ip", "link", "set", s.Machines[i].Port, "down")
}

// Mend connects a machine again after Cut.
func (s *Network) Mend(t testing.TB, i int) {
	RunTool(t, "ip", "link", "set", s.Machines[i].Port, "up")
}

// Forward makes a server on the loopback interface reachable for machines, and
// returns its address for them.
func Forward(t testing.TB, to string) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", net.JoinHostPort(OutsideIP, "0"))
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	var mu sync.Mutex
	var open []net.Conn
	keep := func(c net.Conn) {
		mu.Lock()
		defer mu.Unlock()
		open = append(open, c)
	}
	all.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.DialTimeout("tcp", to, time.Second)
			if err != nil {
				in.Close()
				continue
			}
			keep(in)
			keep(out)
			for _, way := range [][2]net.Conn{{in, out}, {out, in}} {
				all.Go(func() {
					_, err := io.Copy(way[0], way[1])
					if err != nil && !errors.Is(err, net.ErrClosed) {
						t.Log("forwarding: ", err)
					}
					way[0].Close()
				})
			}
		}
	})
	t.Cleanup(func() {
		l.Close()
		mu.Lock()
		for _, c := range open {
			c.Close()
		}
		mu.Unlock()
		all.Wait()
	})
	return l.Addr().String()
}
