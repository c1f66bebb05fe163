package ensemble

import (
	"net"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/jubatus/jubatus-go/coord/etcd"
)

func TestIsPublic(t *testing.T) {
	put := func(key string) *pb.PutRequest { return &pb.PutRequest{Key: []byte(key)} }
	del := func(key, end string) *pb.DeleteRangeRequest {
		return &pb.DeleteRangeRequest{Key: []byte(key), RangeEnd: []byte(end)}
	}
	txn := func(op *pb.RequestOp) *pb.TxnRequest { return &pb.TxnRequest{Failure: []*pb.RequestOp{op}} }
	writing := func(key string) *pb.RequestOp {
		return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put(key)}}
	}
	nested := func(op *pb.RequestOp) *pb.RequestOp {
		return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: txn(op)}}
	}
	for _, test := range []struct {
		method string
		req    any
		want   bool
	}{
		{"KV/Range", &pb.RangeRequest{Key: []byte(etcd.MembersKey)}, true},
		{"KV/Put", put("/jubatus/x"), true},
		{"KV/Put", put(etcd.MembersKey), false},
		{"KV/Put", put(etcd.OfferKeys + "h:2379"), false},
		{"KV/DeleteRange", del("/jubatus/", "/jubatus0"), true},
		{"KV/DeleteRange", del(etcd.MembersKey, ""), false},
		{"KV/DeleteRange", del("/.jubatus/a", "/.jubatus/f"), false},
		{"KV/DeleteRange", del("/", "\x00"), false},
		{"KV/DeleteRange", del("\x00", "\x00"), false},
		{"KV/DeleteRange", del("/j", "\x00"), true},
		{"KV/DeleteRange", del("/.jubatus/", etcd.EnsembleKeys), true},
		{"KV/Txn", txn(writing("/jubatus/x")), true},
		{"KV/Txn", txn(writing(etcd.MembersKey)), false},
		{"KV/Txn", txn(nested(nested(writing(etcd.MembersKey)))), false},
		{"KV/Compact", &pb.CompactionRequest{}, false},
		{"Cluster/MemberList", &pb.MemberListRequest{}, true},
		{"Cluster/MemberAdd", &pb.MemberAddRequest{}, false},
		{"Auth/AuthEnable", &pb.AuthEnableRequest{}, false},
		{"Maintenance/Alarm", &pb.AlarmRequest{}, true},
		{"Maintenance/Alarm", &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE}, false},
		{"Maintenance/Defragment", &pb.DefragmentRequest{}, false},
		{"Watch/Watch", nil, true},
		{"Maintenance/New", nil, false},
	} {
		if got := isPublicCall("/etcdserverpb."+test.method, test.req); got != test.want {
			t.Errorf("%s %v: public %v", test.method, test.req, got)
		}
	}
}

func TestIsTrusted(t *testing.T) {
	own, err := interfaceAddresses()
	if err != nil {
		t.Fatal(err)
	}
	for _, address := range own {
		if !isLocalOrAuthenticated(&net.TCPAddr{IP: address.AsSlice(), Port: 1}) {
			t.Errorf("%s is not this machine's", address)
		}
	}
	for text, want := range map[string]bool{"127.0.0.1": true, "::1": true, "::ffff:127.0.0.1": true, "203.0.113.1": false, "2001:db8::1": false} {
		if got := isLocalOrAuthenticated(&net.TCPAddr{IP: net.ParseIP(text)}); got != want {
			t.Errorf("%s: own %v", text, got)
		}
	}
}

func TestSecret(t *testing.T) {
	secret := newSecret()
	for text, want := range map[string]bool{
		secret: true, secret + "PRI * HTTP/2.0": true, "PRI * HTTP/2.0\r\n": false,
		secret[:10]: false, secret[:len(secret)-1] + "?": false, "": false,
	} {
		if got := newSecretPrefixMatcher(secret)(strings.NewReader(text)); got != want {
			t.Errorf("%q: %v", text, got)
		}
	}
}
