package up

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// This file keeps a machine from founding a second cluster. An agent founds an ensemble if it knows no
// other member, and its own slot has never been in one.

var (
	errUnfinished = errors.New("this machine has begun to join a cluster: repeat the command with --join, or with --cluster and the secret. " +
		"To create a new cluster, use an empty --dir")
	errStranded = errors.New("this machine has joined a cluster, but finds none of its members: start them, and name one with --cluster HOST:PORT, " +
		"or run here what \"jubatus cert token\" prints on one. To create a new cluster, use an empty --dir")
	errSplit = errors.New("this machine has the certificates of a cluster that it has joined, but has founded a separate one. " +
		"Start it without --join to export its models, and join again with an empty --dir")
)

// hostedSlots returns the slots for which a machine's directory has the record of an ensemble.
func hostedSlots(m *coordination.Machine) (slots []member.Slot) {
	entries, _ := os.ReadDir(m.Data()) // a new machine has none
	for _, e := range entries {
		host, number, _ := strings.Cut(e.Name(), "_")
		if ip := strings.ReplaceAll(host, "-", ":"); net.ParseIP(ip) != nil {
			host = ip
		}
		if port, err := strconv.Atoi(number); err == nil && exists(m.Data(), e.Name(), "record") {
			slots = append(slots, member.Slot{Host: host, Port: port, PeerPort: port + 1})
		}
	}
	return slots
}

func exists(path ...string) bool {
	_, err := os.Stat(filepath.Join(path...))
	return err == nil
}

// checkFounding returns an error if a machine that is in a cluster would found another ensemble.
// hosted are its earlier slots.
func checkFounding(m *coordination.Machine, hosted []member.Slot) error {
	continues := func(s member.Slot) bool { // a slot takes over the data of an IP address that the machine has lost
		return s.Addr() == m.Slot() || net.ParseIP(s.Host) != nil && !has(s.Host)
	}
	switch {
	case slices.ContainsFunc(m.Members, func(s string) bool { return s != m.Slot() }), slices.ContainsFunc(hosted, continues):
		return nil
	case len(hosted) > 0 && (m.Joined || !slices.ContainsFunc(hosted, func(s member.Slot) bool { return s.Port == m.CoordPort })):
		return fmt.Errorf("this machine has its cluster's only member, which would start empty at %s: use --address %s --coord_port %d",
			m.Slot(), hosted[0].Host, hosted[0].Port)
	case m.Joined:
		return fmt.Errorf("%s belongs to the member of another machine: choose another --coord_port or --address", m.Slot())
	}
	return nil
}

// findMembers returns members of the cluster of a machine that has recorded none. A join with the ports of the
// only member left such a directory up to release 1.4.0, so that member is usually at the machine's recorded slot.
func (r *run) findMembers(ctx context.Context, before *coordination.Machine, i *enroll.Invitation) []string {
	slots := []string{before.Slot()}
	for _, s := range r.list {
		slots = append(slots, s.String())
	}
	if i != nil {
		host, _, _ := net.SplitHostPort(i.Addr) // ParseInvitation has checked it
		slots = append(slots, net.JoinHostPort(host, strconv.Itoa(before.CoordPort)))
	}
	found := peersAt(ctx, before, slots...)
	return found[:min(1, len(found))] // the others can be other names for it
}
