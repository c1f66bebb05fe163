package addresses

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

// listOf parses addresses such as "eth0 10.0.0.1/8 unplugged", which commas separate. An interface is
// connected unless it is "unplugged" or "down", and may be "p2p".
func listOf(text string) (l List) {
	for entry := range strings.SplitSeq(text, ",") {
		words := strings.Fields(entry)
		a := Address{Interface: words[0], Prefix: netip.MustParsePrefix(words[1]), Flags: net.FlagUp | net.FlagRunning}
		switch words[len(words)-1] {
		case "unplugged":
			a.Flags = net.FlagUp
		case "down":
			a.Flags = 0
		case "p2p":
			a.Flags |= net.FlagPointToPoint
		}
		if a.Interface == "lo" {
			a.Flags |= net.FlagLoopback
		}
		l = append(l, a)
	}
	return l
}

const lo = "lo 127.0.0.1/8, lo ::1/128"

// The order of interfaces does not matter here, so each case also runs in reverse.
func TestChoose(t *testing.T) {
	for _, test := range []struct{ has, want, others string }{
		{"eth0 10.0.0.2/8, eth0 2001:db8::2/64", "10.0.0.2", "[]"},
		{"docker0 172.17.0.1/16 unplugged, eth1 10.0.0.2/8", "10.0.0.2", "[]"},
		{"eth0 192.168.0.2/24 unplugged, wlan0 10.0.0.2/8", "10.0.0.2", "[]"},
		{"eth0 192.168.0.2/24 down, wlan0 10.0.0.2/8", "10.0.0.2", "[]"},
		{"docker0 172.17.0.1/16, eth1 10.0.0.2/8", "10.0.0.2", "[172.17.0.1 (docker0)]"},
		{"br-0a1b2c3d4e5f 172.18.0.1/16, br0 10.0.0.2/8", "10.0.0.2", "[172.18.0.1 (br-0a1b2c3d4e5f)]"},
		{"virbr0 192.168.122.1/24, br-lan 10.0.0.2/8", "10.0.0.2", "[192.168.122.1 (virbr0)]"},
		{"lo 10.255.255.254/32, eth0 172.20.0.2/20", "172.20.0.2", "[10.255.255.254 (lo)]"},
		{"bridge100 192.168.64.1/24, utun3 100.64.0.1/32 p2p, awdl0 fe80::1/64, en0 10.0.0.2/8", "10.0.0.2", "[100.64.0.1 (utun3) 192.168.64.1 (bridge100)]"},
		{"en5 169.254.3.4/16, en0 10.0.0.2/8", "10.0.0.2", "[169.254.3.4 (en5)]"},
		{"vpn 10.8.0.2/32 p2p, eth0 10.0.0.2/8", "10.0.0.2", "[10.8.0.2 (vpn)]"},
		{"ppp0 10.0.0.2/32 p2p, docker0 172.17.0.1/16", "10.0.0.2", "[172.17.0.1 (docker0)]"},
		{"docker0 172.17.0.1/16, eth0 fe80::2/64, eth0 2001:db8::2/64", "2001:db8::2", "[172.17.0.1 (docker0)]"},
		{"en0 192.0.0.2/32, en0 2001:db8::2/64", "2001:db8::2", "[]"},
		{"docker0 172.17.0.1/16 unplugged, eth0 10.0.0.2/8 unplugged", "10.0.0.2", "[]"},
		{"docker0 172.17.0.1/16 unplugged, eth0 10.0.0.2/8 down", "127.0.0.1", "[]"},
		{"awdl0 fe80::1/64", "127.0.0.1", "[]"},
	} {
		l := listOf(lo + "," + test.has)
		for range 2 {
			got, err := l.Choose()
			if err != nil || got.IP() != test.want || fmt.Sprint(got.Others) != test.others {
				t.Errorf("%v: got %s and %v, %v; want %s and %s", l, got.IP(), got.Others, err, test.want, test.others)
			}
			slices.Reverse(l)
		}
	}

	if _, err := listOf("eth0 fe80::1/64").Choose(); !errors.Is(err, ErrNone) {
		t.Errorf("without a usable address: %v", err)
	}
}

func TestNote(t *testing.T) {
	for has, want := range map[string]string{
		"eth0 10.0.0.2/8": "",
		"eth0 10.0.0.2/8, eth1 192.168.0.2/24, eth1 2001:db8::2/64": "Besides 10.0.0.2 (eth0), this machine has 192.168.0.2 (eth1). To use",
		"eth0 10.0.0.2/8 unplugged":                                 "no connection to a network, so others may not reach it at 10.0.0.2",
		"eth0 10.0.0.2/8 down":                                      "no connection to a network, so others may not reach it at 127.0.0.1",
	} {
		choice, err := listOf(lo + "," + has).Choose()
		got := choice.Note()
		if err != nil || !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, %v; want %q", has, got, err, want)
		}
	}
}

func TestLacks(t *testing.T) {
	l := listOf(lo + ", eth0 10.0.0.2/8 unplugged, eth0 2001:db8::2/64, eth0 fe80::2/64")
	for address, want := range map[string]bool{
		"10.0.0.3": true, "2001:db8::3": true,
		"10.0.0.2": false, "::ffff:10.0.0.2": false, "2001:DB8:0::2": false, "fe80::2%eth0": false,
		"127.0.0.9": false, "0.0.0.0": false, "::": false, "host.example": false, "": false,
	} {
		if got := l.Lacks(address); got != want {
			t.Errorf("Lacks(%q) = %v", address, got)
		}
	}
}

func TestRead(t *testing.T) {
	if l, err := Read(); err != nil || !l.Has("127.0.0.1") {
		t.Errorf("got %v, %v; want a loopback address", l, err)
	}
}
