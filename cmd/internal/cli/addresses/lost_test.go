package addresses

import (
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/running"
)

const (
	oldAddress = "192.168.1.20"
	moved      = lo + ", wlan0 10.1.2.30/24"
)

func TestLossOfNode(t *testing.T) {
	const stop, up = "jubatus stop 9197", "jubatus up --daemon --dir /n"
	agent := running.Process{PID: 1, Port: 9197, Agent: 9198, Address: oldAddress, Dir: "/n"}
	beside := func(other running.Process) func(*Host, *Node) {
		return func(h *Host, _ *Node) { h.Processes = append(h.Processes, other) }
	}

	for name, test := range map[string]struct {
		change   func(*Host, *Node)
		says     string // empty if nothing is lost
		commands []string
	}{
		"moved":      {func(*Host, *Node) {}, "It now has 10.1.2.30 (wlan0)", []string{stop, up}},
		"both":       {change: func(h *Host, _ *Node) { h.Addresses = listOf(moved + ", eth0 192.168.1.20/24 unplugged") }},
		"translated": {change: func(_ *Host, n *Node) { n.Advertised = true }},
		"unknown":    {change: func(h *Host, _ *Node) { h.Addresses = nil }},
		"stopped":    {func(h *Host, _ *Node) { h.Processes = nil }, oldAddress, []string{up}},
		"offline":    {func(h *Host, _ *Node) { h.Addresses = listOf(lo) }, "restart at 127.0.0.1", []string{stop, up}},
		"service":    {func(_ *Host, n *Node) { n.Service = true }, oldAddress, []string{"sudo systemctl restart jubatus"}},
		"of several": {func(_ *Host, n *Node) { n.Members = []string{"192.168.1.21:2379"} }, "add --cluster", []string{stop, up}},
		"of several, offline": {func(h *Host, n *Node) {
			h.Addresses = listOf(lo + ", docker0 172.17.0.1/16")
			n.Members = []string{"192.168.1.21:2379"}
		}, "connect it", nil},
		"default directory": {func(_ *Host, n *Node) { n.Dir = coordination.MachineDir() }, oldAddress, []string{stop, "jubatus up --daemon"}},
		"options": {func(_ *Host, n *Node) {
			n.Dir = "/[a] b"
			n.Options = map[string]string{"plain": "10.0.0.0/8=write", "sync": "", "log_file": "-", "pprof": "true"}
		}, oldAddress, []string{stop, "jubatus up --daemon --dir '/[a] b' --plain='10.0.0.0/8=write' --pprof=true"}},
		"killed agent": {func(h *Host, _ *Node) {
			h.Processes = []running.Process{{Server: true, Port: 9199, Agent: 9198, Gateway: 9197, Dir: "/n"}}
		}, oldAddress, []string{"jubatus stop 9198", up}},
		"same gateway": {beside(running.Process{PID: 2, Port: 9197, Agent: 9298, Address: oldAddress, Dir: "/o"}), oldAddress, []string{"jubatus stop 9198", up}},
		"same ports":   {beside(running.Process{PID: 2, Port: 9197, Agent: 9198, Address: "127.0.0.2", Dir: "/o"}), oldAddress, []string{"jubatus stop 192.168.1.20:9198", up}},
	} {
		h := Host{listOf(moved), []running.Process{agent}}
		n := Node{Machine: coordination.Machine{Dir: "/n", Address: oldAddress, Port: 9198}}
		test.change(&h, &n)

		switch loss := h.LossOfNode(n); {
		case (loss == nil) != (test.says == ""):
			t.Errorf("%s: got %v, want %q", name, loss, test.says)
		case loss == nil:
		case !strings.Contains(loss.String(), test.says) || !slices.Equal(loss.Commands, test.commands):
			t.Errorf("%s: got %v\nwant %q and %q", name, loss, test.says, test.commands)
		}
	}
}

func TestLossOfServer(t *testing.T) {
	for bind, want := range map[string][]string{
		oldAddress:  {"jubatus stop 9199", "jubatus serve stat --state='/a b' --listen_addr 10.1.2.30 --daemon"},
		"10.1.2.30": nil, "127.0.0.1": nil, "0.0.0.0": nil, "": nil,
	} {
		p := running.Process{Port: 9199, Address: "203.0.113.1", Bind: bind, Restart: []string{"serve", "stat", "--state=/a b"}}
		var got []string
		if loss := (Host{listOf(moved), []running.Process{p}}).LossOfServer(p); loss != nil {
			got = loss.Commands
		}
		if !slices.Equal(got, want) {
			t.Errorf("bound to %q: got %q, want %q", bind, got, want)
		}
	}
}
