package ensemble

import (
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/jubatus/jubatus-go/coord/etcd"
)

func TestIsManualEdit(t *testing.T) {
	const (
		config    = "/jubatus/config/graph/g"
		nodes     = "/jubatus/actors/graph/g/nodes"
		generator = "/jubatus/actors/graph/g/id_generator"
	)
	put := func(key, value string) *pb.PutRequest { return &pb.PutRequest{Key: []byte(key), Value: []byte(value)} }
	del := func(key, end string) *pb.DeleteRangeRequest {
		return &pb.DeleteRangeRequest{Key: []byte(key), RangeEnd: []byte(end)}
	}
	txn := func(compared string, requests ...any) *pb.TxnRequest {
		r := &pb.TxnRequest{Compare: []*pb.Compare{{Key: []byte(compared)}}}
		for _, req := range requests {
			op := &pb.RequestOp{}
			switch req := req.(type) {
			case *pb.RangeRequest:
				op.Request = &pb.RequestOp_RequestRange{RequestRange: req}
			case *pb.PutRequest:
				op.Request = &pb.RequestOp_RequestPut{RequestPut: req}
			case *pb.DeleteRangeRequest:
				op.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: req}
			case *pb.TxnRequest:
				op.Request = &pb.RequestOp_RequestTxn{RequestTxn: req}
			}
			r.Failure = append(r.Failure, op)
		}
		return r
	}
	for _, req := range []any{
		put(config, "{}"), put("/jubatus/new", ""), put(nodes+"/h_1", ""), put(etcd.MembersKey, "h:1"),
		put(votersKey, "2"), put(votersKey, ""), put(firstIDKey, "1"), put(firstIDKey, "9223372036854775807"),
		put(generator, "2000000"), put(directoryKeys+generator, "0"), put(directoryKeys+config, "2000000"),
		&pb.PutRequest{Key: []byte(votersKey), Value: []byte("3"), Lease: 1},
		del(config, ""), del(votersKey, ""), del("/jubatus/config/graph/nodes/x", ""), del(nodes+"/", nodes+"0"),
		del("/jubatus", "/jubatut"), del("/", "0"), del("\x00", "\x00"), del("/a", "\x00"),
		txn(config, put(config, "{}")), txn("x", txn("y", del(config, ""))), txn("x", del(internalKeys, "0")),
	} {
		if !isManualKeyEdit(req) {
			t.Errorf("accepted: %v", req)
		}
	}
	for _, req := range []any{
		put("hello", ""), put("/jubatus-notes", ""), del("/app/", "/app0"), del("/k", "\x00"), txn(config, put("hello", "")),
		put(votersKey, "5"), put(firstIDKey, "1048576"), put(directoryKeys+generator, "1800000000000"), del(nodes+"/h_1", ""),
		txn(directoryKeys+config, put(config, "{}")), txn("x", del(config, ""), del(directoryKeys+config, "")),
		txn(config, &pb.RangeRequest{Key: []byte(directoryKeys + config)}, put(config, "{}")),
		txn(config, &pb.RangeRequest{Key: []byte(config)}), &pb.LeaseRevokeRequest{ID: 1},
	} {
		if isManualKeyEdit(req) {
			t.Errorf("refused: %v", req)
		}
	}
}
