package up

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/files"
)

// A machine's etcd member is the one whose data are in its directory, whatever address and port the machine has
// now. Package member finds a folder by the address of its slot, so this file prepares that folder before any
// process looks for it. docs/internals/formats.md describes the folder.

// slotFolder is the path of a slot's directory.
type slotFolder string

// folderOf returns the folder in which the processes of a machine look for its member.
func folderOf(m *coordination.Machine) slotFolder {
	name := strings.ReplaceAll(m.Address, ":", "-") + "_" + strconv.Itoa(m.CoordPort)
	return slotFolder(filepath.Join(m.Data(), name))
}

func (f slotFolder) path(name string) string { return filepath.Join(string(f), name) }

// hasData reports whether the folder has a member's data, or data that a restore has prepared.
func (f slotFolder) hasData() bool {
	return hasEntries(f.path("etcd/member/wal")) || exists(f.path("replacement"))
}

// used reports whether the slot has ever been in an ensemble.
func (f slotFolder) used() bool { return f.hasData() || exists(f.path("record")) }

// record returns the slot's record, which is zero if it is missing or damaged.
func (f slotFolder) record() ensemble.Record {
	var record ensemble.Record
	text, err := os.ReadFile(f.path("record"))
	if err != nil || json.Unmarshal(text, &record) != nil {
		return ensemble.Record{}
	}
	return record
}

func (f slotFolder) modified() time.Time {
	info, err := os.Stat(string(f))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// locked reports whether a process hosts the slot.
func (f slotFolder) locked() bool { return files.Locked(f.path("lock")) }

// usedFolders returns the folders of a machine that have been in an ensemble. Directories in the format of
// releases up to 1.5.0 have one for each address.
func usedFolders(m *coordination.Machine) (folders []slotFolder) {
	entries, _ := os.ReadDir(m.Data()) // a new machine has no data directory
	for _, entry := range entries {
		_, port, _ := strings.Cut(entry.Name(), "_")
		if _, err := strconv.Atoi(port); err != nil {
			continue // not a slot, or one that an operator has renamed to set it aside
		}
		if folder := slotFolder(filepath.Join(m.Data(), entry.Name())); folder.used() {
			folders = append(folders, folder)
		}
	}
	return folders
}

// findMember returns the folder that has a machine's member. Of several, it prefers the folder for the present address,
// then the one of the last start, and then the newest. If none has a member, it returns the folder for the present address.
func findMember(m *coordination.Machine, last slotFolder) slotFolder {
	folders := usedFolders(m)
	switch {
	case len(folders) == 0, slices.Contains(folders, folderOf(m)):
		return folderOf(m)
	case slices.Contains(folders, last):
		return last
	}
	return slices.MaxFunc(folders, func(a, b slotFolder) int { return a.modified().Compare(b.modified()) })
}

// checkMovable returns an error if a machine gets another slot while a process still hosts its last one.
func checkMovable(m *coordination.Machine, last slotFolder) error {
	if last == folderOf(m) || !last.locked() {
		return nil
	}
	return fmt.Errorf("this machine cannot move to %s, because its processes still use %s: "+
		"\"jubatus status\" shows them, and \"jubatus stop\" ends them", m.Slot(), last)
}

// settleMember makes sure that the machine's slot continues its ensemble.
func (r *run) settleMember() error {
	own := folderOf(r.machine)
	if found := findMember(r.machine, r.lastFolder); found != own {
		if err := found.moveTo(own); err != nil {
			return fmt.Errorf("move this machine's member to its new address: %w", err)
		}
	}

	if !own.used() && hasClusterData(r.machine) {
		if err := own.markJoined(); err != nil {
			return fmt.Errorf("record that this machine is in a cluster: %w", err)
		}
	}

	for _, other := range usedFolders(r.machine) {
		record := other.record()
		continued := record.Ensemble == own.record().Ensemble || slices.Contains(own.record().Ancestors, record.Ensemble)
		if other.hasData() && record.Permanent && !continued {
			fmt.Fprintf(r.stderr, "warning: %s has the data of another coordination service. If models are missing, "+
				"start this machine with the --address and --coord_port in that name. Otherwise, delete that folder\n", other)
		}
	}
	return nil
}

// moveTo renames the folder. An unused folder at the target is set aside, unless it has only a lock.
func (f slotFolder) moveTo(target slotFolder) error {
	if err := os.Remove(target.path("lock")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if hasEntries(string(target)) {
		aside := string(target) + ".aside-" + time.Now().UTC().Format("20060102T150405")
		if err := os.Rename(string(target), aside); err != nil {
			return err
		}
	}

	if err := unix.Rename(string(f), string(target)); err != nil { // os.Rename does not replace an empty directory
		return err
	}
	return files.SyncDir(filepath.Dir(string(target)))
}

// markJoined writes a permanent record that names no ensemble. Such a slot joins the ensemble of the other machines,
// or waits for a restore. Neither it nor a slot that lists it founds a new one.
func (f slotFolder) markJoined() error {
	text, err := json.Marshal(ensemble.Record{Permanent: true, Encrypted: true})
	if err != nil {
		return err
	}
	if err := files.MkdirAll(string(f)); err != nil {
		return err
	}
	return files.Replace(f.path("record"), text)
}

// hasClusterData reports whether a machine has state directories, versions or snapshots, which a new ensemble would hide.
func hasClusterData(m *coordination.Machine) bool {
	patterns := []string{"servers/*/*", "versions/*/*", "*/snapshots/*"}
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		found, _ := fs.Glob(os.DirFS(m.Data()), pattern) // the pattern is valid
		return len(found) > 0
	})
}

func hasEntries(dir string) bool {
	entries, _ := os.ReadDir(dir) // a missing directory counts as empty
	return len(entries) > 0
}
