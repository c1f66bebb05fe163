package ensemble

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// This file finds the slots, the addresses for etcd members, that belong to this machine.

// localSlotsTimeout is the timeout for finding the addresses at which this machine can host etcd members. It includes
// the resolution of host names, and waiting for a process that still uses a member's directory under an old address.
const localSlotsTimeout = 2 * time.Second

// SlotNone as Config.SlotFlag means that this process hosts no etcd member.
const SlotNone = "none"

// localSlot is an address at which this machine may host an etcd member.
type localSlot struct {
	Slot
	listenAddr netip.Addr // the address that its member listens on
}

// localAddresses has what is needed to decide which etcd members belong on this machine: its own IP addresses, and
// those of the hosts in the cluster list.
type localAddresses struct {
	// interfaceAddrs has the addresses of this machine's interfaces.
	interfaceAddrs []netip.Addr

	// resolved has the addresses of each host in the list of slots whose name could be resolved.
	resolved map[string][]netip.Addr
}

func (m localAddresses) hasAddr(a netip.Addr) bool {
	return a.IsLoopback() || slices.Contains(m.interfaceAddrs, a)
}

// localSlots returns the elements of slots that belong to the machine whose addresses are in m. flag is the value of
// Config.SlotFlag. If it is empty, the result has all slots whose addresses the machine has. If it is SlotNone, the
// result is empty. Otherwise, the result is the one slot that flag names.
//
// The member of a slot listens on the slot's address only. If flag names a slot whose address the machine does not
// have, the network is assumed to translate that address (NAT), and the member listens on all addresses.
func localSlots(slots []Slot, m localAddresses, flag string) ([]localSlot, error) {
	switch flag {
	case "":
	case SlotNone:
		return nil, nil
	default:
		return localSlotNamedByFlag(slots, m, flag)
	}
	var local []localSlot
	for _, s := range slots {
		listen, ok := m.listenAddr(s)
		if !ok {
			continue
		}
		if listen.IsLoopback() && !isLoopback(s.Host) && len(m.remoteHosts(slots)) > 0 {
			return nil, fmt.Errorf("%s is the loopback address %s on this machine, where %s cannot reach it: "+
				"put this machine's address in the list, or correct its name's entry in /etc/hosts",
				s.Host, listen, strings.Join(m.remoteHosts(slots), ", "))
		}
		local = append(local, localSlot{s, listen})
	}
	return local, nil
}

func localSlotNamedByFlag(slots []Slot, m localAddresses, flag string) ([]localSlot, error) {
	host, port, err := splitHostPort(flag)
	if err != nil {
		return nil, fmt.Errorf("slot %q: %w", flag, err)
	}
	for _, s := range slots {
		if s.Host != host || s.Port != port {
			continue
		}
		listen, ok := m.listenAddr(s)
		if !ok || listen.IsLoopback() && !isLoopback(s.Host) {
			listen = netip.IPv4Unspecified()
		}
		return []localSlot{{s, listen}}, nil
	}
	return nil, fmt.Errorf("slot %q is not in the cluster list %s", flag, String(slots))
}

// listenAddr returns the address of this machine to which the host of s resolves, and whether there is one. It prefers
// other addresses to loopback, and IPv4 to IPv6.
func (m localAddresses) listenAddr(s Slot) (netip.Addr, bool) {
	var best netip.Addr
	rank := 0
	for _, a := range m.resolved[s.Host] {
		r := 1
		if a.Is4() {
			r++
		}
		if !a.IsLoopback() {
			r += 2
		}
		if m.hasAddr(a) && r > rank {
			best, rank = a, r
		}
	}
	return best, rank > 0
}

// remoteHosts returns the hosts of slots that do not resolve to this machine.
func (m localAddresses) remoteHosts(slots []Slot) []string {
	var hosts []string
	for _, s := range slots {
		if _, ok := m.listenAddr(s); !ok {
			hosts = append(hosts, s.Host)
		}
	}
	return hosts
}

// prepareLocalSlots finds the slots that this machine may host: its slots in c.Slots, and slots that it has hosted for
// the same ensemble before. It creates their folders, and sets c.Dir to DefaultDir if c.Dir is empty.
func (c *Config) prepareLocalSlots(ctx context.Context) ([]localSlot, error) {
	if c.SlotFlag == SlotNone {
		return nil, nil
	}
	if c.Dir == "" {
		var err error
		if c.Dir, err = DefaultDir(); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, localSlotsTimeout)
	defer cancel()
	slots := slices.Concat(c.Slots, c.unlistedSlotsOnDisk())
	m, err := c.resolveLocalAddresses(ctx, slots)
	if err != nil {
		return nil, err
	}
	local, err := localSlots(slots, m, c.SlotFlag)
	if err != nil {
		return nil, err
	}
	for _, l := range local {
		// A folder may only be reused for a new address if it belongs to an IP address that this machine has lost. A
		// folder that belongs to a host name is never reused, because the name stays valid when the IP address changes.
		ours := func(s Slot) bool { ip, err := netip.ParseAddr(s.Host); return err != nil || m.hasAddr(ip) }
		from, err := createOrAdoptFolder(ctx, c.Dir, l.Slot, ours)
		if err != nil && !errors.Is(err, fs.ErrPermission) {
			return nil, err
		}
		if from != "" {
			c.Logger.Info("this machine has a new address; its slot continues with its old data", "slot", l.String(), "directory", from)
		}
	}
	return local, nil
}

// resolveLocalAddresses returns the addresses of this machine and of the hosts of slots.
func (c *Config) resolveLocalAddresses(ctx context.Context, slots []Slot) (localAddresses, error) {
	m := localAddresses{resolved: make(map[string][]netip.Addr)}
	var err error
	if m.interfaceAddrs, err = interfaceAddresses(); err != nil {
		return m, err
	}
	for _, s := range slots {
		if m.resolved[s.Host] != nil {
			continue
		}
		addrs, err := c.resolveHost(ctx, s.Host)
		if err != nil {
			c.Logger.Warn("cannot find out whether a slot is this machine's", "slot", s.String(), "error", err)
			continue
		}
		for _, a := range addrs {
			m.resolved[s.Host] = append(m.resolved[s.Host], a.Unmap())
		}
	}
	return m, nil
}

func (c *Config) resolveHost(ctx context.Context, host string) ([]netip.Addr, error) {
	if c.resolver != nil {
		return c.resolver(host)
	}
	return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
}

// unlistedSlotsOnDisk returns the slots that are missing from c.Slots, but that this machine has hosted for the same
// ensemble. That happens if a process is started with an outdated list.
func (c *Config) unlistedSlotsOnDisk() (slots []Slot) {
	// If the directory does not exist, this machine has never hosted a member.
	entries, _ := os.ReadDir(c.Dir)
	listed := sortedAddresses(c.Slots)
	for _, entry := range entries {
		r, err := readMembershipRecord(filepath.Join(c.Dir, entry.Name()))
		if r == nil || err != nil || slices.Contains(listed, r.Address) {
			continue
		}
		s, err := parseSlot(r.Address)
		listed := func(address string) bool { return slices.Contains(listed, address) }
		if err == nil && slices.ContainsFunc(slices.Concat(r.Wanted, r.Former), listed) && folderOf(c.Dir, s) == memberFolder(filepath.Join(c.Dir, entry.Name())) {
			slots = append(slots, s)
		}
	}
	return slots
}
