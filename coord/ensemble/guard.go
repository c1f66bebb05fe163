package ensemble

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord/etcd"
)

// This file decides which of etcd's calls a member without TLS accepts from
// other machines.

// publicCalls lists the calls that clients need, and other calls that only read. All other calls could stop the
// ensemble, because they change members, users, alarms or the version.
var publicCalls = []string{
	"/etcdserverpb.KV/Range", "/etcdserverpb.KV/RangeStream",
	"/etcdserverpb.KV/Put", "/etcdserverpb.KV/DeleteRange", "/etcdserverpb.KV/Txn",
	"/etcdserverpb.Watch/Watch",
	"/etcdserverpb.Lease/LeaseGrant", "/etcdserverpb.Lease/LeaseRevoke", "/etcdserverpb.Lease/LeaseKeepAlive",
	"/etcdserverpb.Lease/LeaseTimeToLive", "/etcdserverpb.Lease/LeaseLeases",
	"/etcdserverpb.Cluster/MemberList", "/etcdserverpb.Auth/AuthStatus",
	"/etcdserverpb.Maintenance/Status", "/etcdserverpb.Maintenance/Alarm",
	"/etcdserverpb.Maintenance/Hash", "/etcdserverpb.Maintenance/HashKV", "/etcdserverpb.Maintenance/Snapshot",
	"/grpc.health.v1.Health/Check", "/grpc.health.v1.Health/List", "/grpc.health.v1.Health/Watch",
}

// isPublicCall reports whether other machines may call method with req. For a stream, req is nil.
func isPublicCall(method string, req any) bool {
	if alarm, ok := req.(*pb.AlarmRequest); ok && alarm.Action != pb.AlarmRequest_GET {
		return false
	}
	return slices.Contains(publicCalls, method) && !writesMembershipKeys(req)
}

// membershipKeys are prefixes of the etcd keys that determine which addresses have members.
var membershipKeys = []string{etcd.EnsembleKeys, etcd.OfferKeys, etcd.WithdrawnKeys}

// writesMembershipKeys reports whether the etcd request req changes a key that begins with one of the prefixes in
// membershipKeys.
func writesMembershipKeys(req any) bool {
	switch r := req.(type) {
	case *pb.PutRequest:
		return rangeOverlapsPrefixes(membershipKeys, r.GetKey(), nil)
	case *pb.DeleteRangeRequest:
		return rangeOverlapsPrefixes(membershipKeys, r.GetKey(), r.GetRangeEnd())
	case *pb.TxnRequest:
		return slices.ContainsFunc(txnOperations(r), func(op *pb.RequestOp) bool {
			return writesMembershipKeys(op.GetRequestPut()) || writesMembershipKeys(op.GetRequestDeleteRange()) || writesMembershipKeys(op.GetRequestTxn())
		})
	}
	return false
}

// txnOperations returns the operations in both branches of r.
func txnOperations(r *pb.TxnRequest) []*pb.RequestOp {
	return slices.Concat(r.GetSuccess(), r.GetFailure())
}

// rangeOverlapsPrefixes reports whether the range from key to end, in etcd's notation, contains a key that begins with
// one of prefixes.
func rangeOverlapsPrefixes(prefixes []string, key, end []byte) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool {
		if len(end) == 0 {
			return strings.HasPrefix(string(key), prefix)
		}
		toEnd := bytes.Equal(end, []byte{0})
		return string(key) < clientv3.GetPrefixRangeEnd(prefix) && (toEnd || string(end) > prefix)
	})
}

// isLocalOrAuthenticated reports whether a connection comes from this machine, or from a node
// that has shown its certificate.
func isLocalOrAuthenticated(from net.Addr) bool {
	if _, ok := from.(authenticatedAddr); ok {
		return true
	}
	m := localAddresses{}

	// If the interfaces cannot be listed, only loopback addresses are trusted.
	m.interfaceAddrs, _ = interfaceAddresses()
	return m.hasAddr(ipAddressOf(from))
}

// interfaceAddresses returns the addresses of this machine's interfaces.
func interfaceAddresses() (own []netip.Addr, err error) {
	all, err := net.InterfaceAddrs()
	if err != nil {
		return nil, fmt.Errorf("addresses of this machine: %w", err)
	}
	for _, a := range all {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			own = append(own, prefix.Addr().Unmap())
		}
	}
	return own, nil
}
