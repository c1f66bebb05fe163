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

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// This file keeps a machine from founding a second cluster. An agent founds an ensemble if it knows no
// other member, and its own slot has never been in one.

var (
	errUnfinished = errors.New("this machine has begun to join a cluster: repeat the command with --join, or with --cluster and the secret. " +
		"To create a new cluster, use an empty --dir")
	errStranded = errors.New("this machine has joined a cluster, but finds none of its members: start them, and name one with --cluster HOST:PORT, " +
		"or run here what \"jubatus cert token\" prints on one. If it had the only member, use \"jubatus cluster restore\". " +
		"To create a new cluster, use an empty --dir")
	errUncertified = errors.New("this machine has the data of a cluster, but no tls/tls.crt: put that file back, " +
		"or run here what \"jubatus cert token\" prints on another machine. To create a new cluster, use an empty --dir")
	errSplit = errors.New("this machine has the certificates of a cluster that it has joined, but has founded a separate one. " +
		"Start it without --join to export its models, and join again with an empty --dir")
)

func exists(path ...string) bool {
	_, err := os.Stat(filepath.Join(path...))
	return err == nil
}

// checkFounding returns an error if a machine that has joined a cluster would found a new one: it knows no member
// except at its own slot, and has never hosted one.
func checkFounding(m *coordination.Machine) error {
	knowsOthers := slices.ContainsFunc(m.Members, func(s string) bool { return s != m.Slot() })
	if !m.Joined || knowsOthers || len(usedFolders(m)) > 0 {
		return nil
	}
	return fmt.Errorf("%s belongs to the member of another machine: choose another --coord_port or --address", m.Slot())
}

// needsCertificate reports whether a machine without a certificate has data that must not get a new authority. A cluster's only
// machine may get one: its member keeps the models, so it founds no new cluster.
func needsCertificate(m *coordination.Machine) bool {
	folder := findMember(m, folderOf(m))
	if !folder.used() && !hasClusterData(m) {
		return false
	}
	alone := folder.hasData() && len(folder.record().Members) == 1
	return !alone
}

// findMembers guesses a member of the cluster for a machine that has recorded none. Such a directory results from a
// join with the same ports as the cluster's only member, so that member is usually at the machine's recorded slot.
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
	return found[:min(1, len(found))] // further results may be aliases of the same member
}
