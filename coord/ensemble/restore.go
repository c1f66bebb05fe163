package ensemble

import (
	"context"
	crand "crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.uber.org/zap"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// This file creates a new ensemble from old data: a backup, or the data of one slot after the majority was lost. The
// new ensemble has a new ensemble id, and records the ids of the ensembles that it replaces. Its id generators and its
// etcd revisions continue with larger values than those ensembles have used.

// restoreRevisionBump is added to the revision of a restored database, so that clients never see revisions go back. It
// exceeds the number of changes that can have been made after a backup.
const restoreRevisionBump = 1 << 20

// replacementDir is the subdirectory in which a restore or recovery leaves new etcd data. The process that runs the
// member then installs them.
const replacementDir = "replacement"

// rebuildSource is what a new ensemble is built from: either a member's directory and id, or a database file.
type rebuildSource struct {
	memberDir string
	member    ID
	database  string
}

// rebuildEnsemble prepares in f the data for the first member of a new ensemble, with the etcd keys that source
// contains. The process that hosts slot installs them later. wanted lists the addresses that should have voters, and
// ancestors the ensembles that the new one replaces.
func rebuildEnsemble(ctx context.Context, f memberFolder, slot Slot, source rebuildSource, wanted []string, ancestors []ID, encrypted bool) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("make a new ensemble from old data: %w", err)
		}
	}()
	if err := files.MkdirAll(string(f)); err != nil {
		return err
	}
	work, err := os.MkdirTemp(string(f), "rebuild-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	old, database, fresh := filepath.Join(work, "old"), filepath.Join(work, "db"), filepath.Join(work, "new")

	r, err := newBootstrapRecord(slot, wanted, encrypted)
	if err != nil {
		return err
	}
	r.Permanent = true
	r.Ancestors = append(slices.Clone(ancestors), r.Ensemble)
	force := source.memberDir != ""
	if force {
		if err = os.CopyFS(old, os.DirFS(source.memberDir)); err == nil {
			err = commitAllLogEntries(old)
		}
		if err == nil {
			err = makeVoter(old, source.member)
		}
	} else {
		err = restoreDatabase(source.database, old, slot, r)
	}
	if err != nil {
		return err
	}
	change := func(c *clientv3.Client) error {
		if source.database != "" {
			if err := clearModelLowWaterMarks(ctx, c); err != nil {
				return err
			}
		}
		return resetEnsembleKeys(ctx, c, r)
	}
	if err := writeEditedDatabase(ctx, old, slot, r, force, database, change); err != nil {
		return err
	}
	if err := restoreDatabase(database, filepath.Join(fresh, "etcd"), slot, r); err != nil {
		return err
	}
	if err := writeMembershipRecord(fresh, r); err != nil {
		return err
	}
	if err := errors.Join(files.Give(fresh, string(f)), os.RemoveAll(f.path(replacementDir))); err != nil {
		return err
	}

	// The process that runs the member installs replacementDir as soon as it exists, so the data only get that name
	// once they are complete.
	if err := os.Rename(fresh, f.path(replacementDir)); err != nil {
		return err
	}
	return files.SyncDir(string(f))
}

// WriteDatabase writes a database with the keys and values in keys to path. Restore accepts it as a backup.
func WriteDatabase(ctx context.Context, path string, keys map[string]string) (err error) {
	dir, err := os.MkdirTemp("", "jubatus-database")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	slot := Slot{Host: "localhost", Port: 2379, PeerPort: 2380} // a placeholder address, at which nothing listens
	return writeEditedDatabase(ctx, dir, slot, Record{}, false, path, func(c *clientv3.Client) error {
		for key, value := range keys {
			if _, err := c.Put(ctx, key, value); err != nil {
				return err
			}
		}
		return nil
	})
}

// newBootstrapRecord returns the membership file for a new ensemble whose only member is in slot.
func newBootstrapRecord(slot Slot, wanted []string, encrypted bool) (Record, error) {
	var random [16]byte
	_, _ = crand.Read(random[:]) // never fails
	address := slot.String()
	r := Record{Token: hex.EncodeToString(random[:]), Founder: address, Address: address, Wanted: wanted, Encrypted: encrypted}
	urls, err := types.NewURLsMap(r.initialCluster(slot))
	if err != nil {
		return r, err
	}
	c, err := membership.NewClusterFromURLsMap(zap.NewNop(), r.Token, urls)
	if err != nil {
		return r, err
	}
	r.Ensemble, r.Member = ID(c.ID()), ID(c.MemberByName(address).ID)
	r.Members = []Member{{ID: r.Member, Address: address, Peer: slot.peerAddr()}}
	return r, nil
}

// initialCluster returns the value of etcd's setting initial-cluster for a new ensemble whose only member is in slot.
func (r *Record) initialCluster(slot Slot) string {
	return slot.String() + "=" + peerURL(slot.peerAddr(), r.Encrypted)
}

// restoreDatabase creates in dir the data directory of a member at slot, from the etcd snapshot file database.
func restoreDatabase(database, dir string, slot Slot, r Record) error {
	return snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
		// Skip the hash check, because a copied database has no hash. Its pages are checked instead.
		SnapshotPath: database, SkipHashCheck: true,
		Name: slot.String(), OutputDataDir: dir, PeerURLs: []string{peerURL(slot.peerAddr(), r.Encrypted)},
		InitialCluster: r.initialCluster(slot), InitialClusterToken: r.Token,
		RevisionBump: restoreRevisionBump, MarkCompacted: true,
	})
}

// writeEditedDatabase starts a member from the data in dir without opening any port, calls change with a client of that
// member, and saves the member's database to the file outPath. If force is set, the member becomes the only member of
// its ensemble (etcd's force-new-cluster).
func writeEditedDatabase(ctx context.Context, dir string, slot Slot, r Record, force bool, outPath string, change func(*clientv3.Client) error) (err error) {
	config := embed.NewConfig()
	config.Name, config.Dir, config.ForceNewCluster = slot.String(), dir, force
	config.ListenPeerUrls, config.ListenClientUrls = nil, nil
	config.InitialCluster = r.initialCluster(slot)
	config.AdvertisePeerUrls, _ = types.NewURLs([]string{peerURL(slot.peerAddr(), r.Encrypted)})
	config.TickMs, config.ElectionMs = 10, 100
	config.ZapLoggerBuilder = embed.NewZapLoggerBuilder(zap.NewNop())
	server, err := embed.StartEtcd(config)
	if err != nil {
		return err
	}
	defer server.Close()
	select {
	case <-server.Server.ReadyNotify():
	case err := <-server.Err():
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
	client := v3client.New(server.Server)
	defer client.Close()
	if err := change(client); err != nil {
		return err
	}
	server.Server.Backend().ForceCommit()
	saved := server.Server.Backend().Snapshot()
	defer func() { err = errors.Join(err, saved.Close()) }()
	file, err := os.OpenFile(outPath, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = saved.WriteTo(file)
	return errors.Join(err, file.Sync(), file.Close())
}

// clearModelLowWaterMarks clears every model's low-water mark. The mark says which updates a server's copy of the model
// must contain before the server may start with that copy. A mark from a backup could require updates that only lost
// servers had, so that no server could start.
func clearModelLowWaterMarks(ctx context.Context, c *clientv3.Client) error {
	keys, err := c.Get(ctx, coord.Models+"/", clientv3.WithPrefix(), clientv3.WithKeysOnly())
	if err != nil {
		return err
	}
	for _, key := range keys.Kvs {
		if !coord.IsLowWaterMark(string(key.Key)) {
			continue
		}
		if _, err := c.Put(ctx, string(key.Key), ""); err != nil {
			return err
		}
	}
	return nil
}

// resetEnsembleKeys overwrites the etcd keys that describe the old ensemble's membership with the values for the new
// ensemble in r. It also ends all sessions, so that the ephemeral nodes of processes that have ended since the backup
// are deleted. Processes that still run open new sessions and register again.
func resetEnsembleKeys(ctx context.Context, c *clientv3.Client, r Record) error {
	sessions, err := c.Leases(ctx)
	if err != nil {
		return err
	}
	for _, s := range sessions.Leases {
		if _, err := c.Revoke(ctx, s.ID); err != nil {
			return err
		}
	}
	for _, prefix := range []string{confirmedKeys, cert.InvitationsPath + "/"} {
		if _, err := c.Delete(ctx, prefix, clientv3.WithPrefix()); err != nil {
			return err
		}
	}
	for _, key := range []string{etcd.LearnerKey, cert.GenerationPath} {
		if _, err := c.Delete(ctx, key); err != nil {
			return err
		}
	}
	for key, value := range map[string]string{
		etcd.MembersKey:                   joinAddresses(r.Wanted),
		etcd.AncestorsKey:                 joinIDs(r.Ancestors),
		openKey:                           "1",
		confirmedKeys + r.Member.String(): r.Address,
	} {
		if _, err := c.Put(ctx, key, value); err != nil {
			return err
		}
	}
	return etcd.AdvanceIDs(ctx, c, time.Now())
}

// installRestoredData replaces the etcd data in f by those in replacementDir, and reports whether there were any. If a
// crash interrupts the replacement, the next call completes it.
func (f memberFolder) installRestoredData(now time.Time) (bool, error) {
	r, err := readMembershipRecord(f.path(replacementDir))
	if r == nil || err != nil {
		return false, err
	}
	data := filepath.Join(f.path(replacementDir), "etcd")
	if _, err := os.Stat(data); err == nil {
		if _, err := f.moveDataAside(now); err != nil {
			return false, err
		}
		if err := os.Rename(data, f.dataDir()); err != nil {
			return false, fmt.Errorf("install new data: %w", err)
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("install new data: %w", err)
	}
	if err := writeMembershipRecord(string(f), *r); err != nil {
		return false, err
	}
	if err := os.RemoveAll(f.path(replacementDir)); err != nil {
		return false, fmt.Errorf("install new data: %w", err)
	}
	return true, nil
}
