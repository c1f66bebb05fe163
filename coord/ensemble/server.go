package ensemble

import (
	"log/slog"
	"net/url"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/pkg/v3/featuregate"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/features"
	"go.etcd.io/etcd/server/v3/storage/wal"

	"github.com/jubatus/jubatus-go/coord/etcd/etcdlog"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

const (
	// keepRevisions is how many past revisions etcd keeps for watches to read. A watch that falls further behind is
	// started again, and no information is lost by that.
	keepRevisions = 1000

	// segmentSize is how much of the write-ahead log is allocated at a time, and keptSegments is how many segments are
	// kept.
	segmentSize  = 16 << 20
	keptSegments = 2

	corruptCheckPeriod = 10 * time.Minute
)

// etcdConfig returns the etcd configuration of a member.
func etcdConfig(l launchSpec, certs *cert.Folder, logger *slog.Logger) *embed.Config {
	wal.SegmentSizeBytes = segmentSize
	c := embed.NewConfig()
	c.Name = l.Slot.String()
	c.Dir = l.Folder.dataDir()
	c.InitialClusterToken = l.Token
	var initial []string

	// etcd ignores the initial cluster if the member has data, but still requires a valid one.
	if len(l.Initial) == 0 {
		l.Initial = map[string]string{c.Name: peerURL(l.Slot.peerAddr(), certs != nil)}
	}
	for name, peer := range l.Initial {
		initial = append(initial, name+"="+peer)
	}
	c.InitialCluster = strings.Join(initial, ",")
	if !l.Found {
		c.ClusterState = embed.ClusterStateFlagExisting
	}
	// This package serves both ports itself, so etcd must not open them.
	c.ListenClientUrls = nil
	c.ListenPeerUrls = nil
	c.PeerTLSInfo = peerTLS(certs)
	scheme, peer, _ := strings.Cut(l.Initial[c.Name], "://")
	c.AdvertiseClientUrls = []url.URL{{Scheme: scheme, Host: l.Slot.Addr()}}
	c.AdvertisePeerUrls = []url.URL{{Scheme: scheme, Host: peer}}

	// The election timeout is much longer than the delays that a local network or a busy disk causes. After the loss of
	// its leader, the ensemble answers again within about a second.
	c.TickMs, c.ElectionMs = 50, 500

	// PreVote keeps a member that was disconnected from deposing the leader when it rejoins.
	c.PreVote = true
	c.StrictReconfigCheck = true
	c.MaxLearners = maxSlots

	c.AutoCompactionMode = embed.CompactorModeRevision
	c.AutoCompactionRetention = strconv.Itoa(keepRevisions)

	// Disable etcd's quota, because this package enforces one itself. etcd's quota counts deleted data too, and its
	// alarm stays in force until an operator ends it.
	c.QuotaBackendBytes = -1
	c.SnapshotCount, c.SnapshotCatchUpEntries = logEntriesPerSnapshot, logEntriesPerSnapshot
	c.MaxWalFiles = keptSegments

	// Compact in small batches, because writes wait for each batch, and its values may be large.
	c.CompactionBatchLimit, c.CompactionSleepInterval = 100, time.Millisecond
	// The leader periodically compares the members' data, and stops all writes if they differ. etcd's similar check at
	// a member's start stays disabled, because it would wait for every member that does not answer.
	c.CorruptCheckTime = corruptCheckPeriod
	_ = c.ServerFeatureGate.(featuregate.MutableFeatureGate).Set(string(features.CompactHashCheck) + "=true") // cannot fail: the feature exists

	c.EnableGRPCGateway = false
	c.EnablePprof = false
	c.ZapLoggerBuilder = embed.NewZapLoggerBuilder(etcdlog.New(logger))
	return c
}
