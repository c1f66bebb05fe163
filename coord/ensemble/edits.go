package ensemble

import (
	"path"
	"slices"
	"strconv"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/jubatus/jubatus-go/coord"
)

// This file distinguishes the writes of Jubatus from manual edits, such as those made with etcdctl. Members refuse
// manual edits, because processes act on what the keys say, so that one edit could stop or empty a model. Jubatus and
// etcdctl use the same certificate, and released versions of Jubatus do not identify themselves, so only the form of a
// request tells the two apart. This check prevents mistakes; it is not access control.

// These keys belong to package coord/etcd. It uses them for the bookkeeping of its ZooKeeper-like tree of nodes and of
// its id generators.
const (
	internalKeys  = "/.jubatus/"
	directoryKeys = internalKeys + "directory"
	firstIDKey    = internalKeys + "first_id"
)

// minAdvancedID is the smallest value to which etcd.AdvanceIDs sets an id generator. A write of a smaller value is
// refused as a manual edit.
const minAdvancedID = 1 << 20

// errManualEdit refuses a direct write to the keys of Jubatus, as with etcdctl. Its status code keeps etcd's clients
// from retrying.
var errManualEdit = status.Error(codes.FailedPrecondition,
	"nothing was changed: the keys below /jubatus and /.jubatus are read-only, because an edit could destroy a model. "+
		"Use jubatus model, machine, token, cert or cluster, or jubaconfig")

// isManualKeyEdit reports whether a request changes keys of Jubatus in a way that no release of Jubatus does, as an
// edit with etcdctl would.
func isManualKeyEdit(req any) bool {
	switch r := req.(type) {
	case *pb.PutRequest:
		return containsJubatusKeys(r.GetKey(), nil) && !isVoterCountOrIDWrite(r)
	case *pb.DeleteRangeRequest:
		return containsJubatusKeys(r.GetKey(), r.GetRangeEnd()) && !deletesServerNode(r)
	case *pb.TxnRequest:
		return !touchesInternalKey(r) && slices.ContainsFunc(txnOperations(r), func(op *pb.RequestOp) bool {
			return isManualKeyEdit(op.GetRequestPut()) || isManualKeyEdit(op.GetRequestDeleteRange()) || isManualKeyEdit(op.GetRequestTxn())
		})
	}
	return false
}

// containsJubatusKeys reports whether a key or range, in etcd's notation, contains keys of Jubatus.
func containsJubatusKeys(key, end []byte) bool {
	return rangeOverlapsPrefixes([]string{coord.Root + "/", internalKeys}, key, end)
}

// touchesInternalKey reports whether a condition or an operation of r names a single key (not a range) below /.jubatus.
// Every transaction of Jubatus names such a key, because package coord/etcd cannot change a node of its tree without a
// bookkeeping key there: the key that marks the node as a directory, or the counter of the node's parent.
func touchesInternalKey(r *pb.TxnRequest) bool {
	internal := func(key, end []byte) bool { return len(end) == 0 && strings.HasPrefix(string(key), internalKeys) }
	if slices.ContainsFunc(r.GetCompare(), func(c *pb.Compare) bool { return internal(c.GetKey(), c.GetRangeEnd()) }) {
		return true
	}
	return slices.ContainsFunc(txnOperations(r), func(op *pb.RequestOp) bool {
		get, del := op.GetRequestRange(), op.GetRequestDeleteRange()
		return internal(get.GetKey(), get.GetRangeEnd()) || internal(del.GetKey(), del.GetRangeEnd()) || internal(op.GetRequestPut().GetKey(), nil)
	})
}

// isVoterCountOrIDWrite reports whether r is a valid write of the number of voters or of an id generator's value.
// Survey.SetVoters and etcd.AdvanceIDs make those without a transaction, so they must not count as manual edits.
func isVoterCountOrIDWrite(r *pb.PutRequest) bool {
	// Accept only 63 bits, so that an id generator set to n is far from overflowing.
	n, err := strconv.ParseInt(string(r.GetValue()), 10, 63)
	if err != nil || r.GetLease() != 0 {
		return false
	}
	key := string(r.GetKey())
	if node, isMark := strings.CutPrefix(key, directoryKeys); isMark && coord.IsIDGenerator(node) || key == firstIDKey {
		return n >= minAdvancedID
	}
	return key == votersKey && checkVoterCount(int(n)) == nil
}

// deletesServerNode reports whether a request deletes the registration of one server, which is how the original C++
// Jubatus stops a server.
func deletesServerNode(r *pb.DeleteRangeRequest) bool {
	isNode, _ := path.Match(coord.NodesPath("*", "*")+"/*", string(r.GetKey())) // the pattern is valid
	return isNode && len(r.GetRangeEnd()) == 0
}
