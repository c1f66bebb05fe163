package ensemble

import (
	"net/netip"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

func TestUsage(t *testing.T) {
	const mb = 1 << 20
	for _, test := range []struct {
		name                               string
		size, inUse, kept                  int64 // MB, with a quota of 128
		large, small, stale, later, sparse bool
	}{
		{"new", 0, 0, 0, true, true, false, false, false},
		{"normal", 16, 4, 4, true, true, false, false, false},
		{"some revisions", 33, 31, 4, true, true, false, true, false},
		{"many revisions", 36, 32, 4, true, true, true, true, false},
		{"compacted", 70, 4, 4, true, true, false, false, true},
		{"defragmented", 5, 4, 4, true, true, false, false, false},
		{"much data", 80, 75, 70, true, true, false, true, false},
		{"much data that changes", 90, 87, 70, true, true, true, true, false},
		{"half of it deleted", 90, 40, 40, true, true, false, true, true},
		{"almost full", 130, 127, 127, true, true, false, true, false},
		{"full", 130, 128, 128, false, true, false, true, false},
		{"full of small values", 150, 144, 144, false, false, false, true, false},
	} {
		u := databaseUsage{quota: 128 * mb, size: test.size * mb, inUse: test.inUse * mb, inUseAfterCompaction: test.kept * mb}
		if u.hasRoomFor(mb) != test.large || u.hasRoomFor(maxSmallWriteBytes) != test.small {
			t.Errorf("%s: accepts large writes %v, small ones %v", test.name, u.hasRoomFor(mb), u.hasRoomFor(maxSmallWriteBytes))
		}
		if u.needsCompaction(false) != test.stale || u.needsCompaction(true) != test.later || u.isWorthDefragmenting() != test.sparse {
			t.Errorf("%s: stale %v, after a while %v, sparse %v", test.name, u.needsCompaction(false), u.needsCompaction(true), u.isWorthDefragmenting())
		}
	}
}

func TestPadding(t *testing.T) {
	for _, test := range []struct {
		entries uint64
		bytes   int64
		want    int
	}{
		{0, 0, 0},
		{10, logPaddingThreshold - 1, 0},
		{40, logPaddingThreshold, 2*logEntriesPerSnapshot - 40},
		{100_000, 10 * logPaddingThreshold, 0},
	} {
		if got := raftLogPaddingCount(test.entries, test.bytes); got != test.want {
			t.Errorf("%d entries with %d bytes: %d more, want %d", test.entries, test.bytes, got, test.want)
		}
	}
}

func TestSurplus(t *testing.T) {
	for _, test := range []struct {
		sizes []int64
		want  int
	}{
		{nil, 0},
		{[]int64{200}, 0},
		{[]int64{1, 1, 1, 1}, 0},
		{[]int64{1, 1, 1, 1, 1, 1}, 2},
		{[]int64{60, 60, 60}, 2},
		{[]int64{1, 90, 5, 5}, 0},
		{[]int64{90, 90, 5, 5}, 1},
		{[]int64{1, 1, 200}, 2},
	} {
		if got := countSurplusSnapshots(test.sizes, 101); got != test.want {
			t.Errorf("%v: delete %d, want %d", test.sizes, got, test.want)
		}
	}
}

func TestAddsData(t *testing.T) {
	put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{}}}
	del := &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{}}}
	txn := func(op *pb.RequestOp) *pb.TxnRequest { return &pb.TxnRequest{Success: []*pb.RequestOp{op}} }
	for _, test := range []struct {
		req  any
		want bool
	}{
		{&pb.PutRequest{}, true},
		{&pb.LeaseGrantRequest{}, true},
		{&pb.LeaseRevokeRequest{}, false},
		{&pb.DeleteRangeRequest{}, false},
		{txn(put), true},
		{txn(del), false},
		{txn(&pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: txn(put)}}), true},
	} {
		if got := mayAddData(test.req); got != test.want {
			t.Errorf("%T %v: %v", test.req, test.req, got)
		}
	}
}

// A host that writes too much is refused, but may still make small writes, and others
// are not affected.
func TestWriters(t *testing.T) {
	var w writeLimiter
	one, other := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")
	if err := w.waitForWriteAllowance(t.Context(), one, writeBurst); err != nil {
		t.Fatal(err)
	}
	if err := w.waitForWriteAllowance(t.Context(), one, 2*writeRate); err == nil {
		t.Error("a host that has just written much may continue at once")
	}
	if err := w.waitForWriteAllowance(t.Context(), one, 100); err != nil {
		t.Errorf("a small write: %v", err)
	}
	if err := w.waitForWriteAllowance(t.Context(), other, writeBurst); err != nil {
		t.Errorf("another host: %v", err)
	}
	for i := range 2 * maxTrackedHosts {
		w.rateLimiterForHost(netip.AddrFrom4([4]byte{10, 1, byte(i >> 8), byte(i)}))
	}
	if len(w.hosts) > maxTrackedHosts {
		t.Errorf("%d hosts are remembered", len(w.hosts))
	}
}
