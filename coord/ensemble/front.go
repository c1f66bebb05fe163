package ensemble

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/soheilhy/cmux"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/version"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/etcdhttp"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// These keys are only used by members. Package coord/etcd has the keys that clients read too.
const (
	// openKey exists once the ensemble has finished forming and accepts writes.
	openKey = etcd.EnsembleKeys + "open"
	// confirmedKeys is the prefix of a key for each member that has joined for good. The key ends with the member's id,
	// and its value is the member's address.
	confirmedKeys = etcd.EnsembleKeys + "confirmed/"
)

// quorumReadTimeout is the timeout of the linearizable read that shows whether the ensemble has a majority.
const quorumReadTimeout = 700 * time.Millisecond

// keepalivePolicy permits pings as often as etcd's own server does. By default, gRPC disconnects clients that send one
// more often than every five minutes.
var keepalivePolicy = keepalive.EnforcementPolicy{MinTime: embed.DefaultGRPCKeepAliveMinTime, PermitWithoutStream: true}

// flowWindow is the fixed size of the window for gRPC's flow control. Without a fixed size, gRPC would send pings to
// estimate the best one.
const flowWindow = 1 << 20

// clientPortServer serves a member's client port: etcd's API, and the member's state over HTTP. It replaces etcd's own
// server, which does not answer until there is a majority. The other machines need that state earlier, to form the
// majority.
type clientPortServer struct {
	server    *etcdserver.EtcdServer
	reclaimer *spaceReclaimer
	launch    launchSpec
	certs     *cert.Folder

	// acceptsWrites is set once ensembleAcceptsWrites has found that the ensemble accepts writes. That never changes
	// back.
	acceptsWrites atomic.Bool
	writeLimiter  writeLimiter
	diskStall     *stallDetector
	grpc          *grpc.Server

	// privilegedServer serves etcd's KV and Cluster APIs without any restriction, but only to the parent process, which
	// identifies itself with launchSpec.Secret.
	privilegedServer *grpc.Server
	http             *http.Server
	listener         net.Listener
	cancel           context.CancelFunc // ends the goroutines that closing the listener does not end
	wg               sync.WaitGroup
	addMemberMu      sync.Mutex // held while a member is added
}

func newClientPortServer(server *etcdserver.EtcdServer, u *spaceReclaimer, l launchSpec, certs *cert.Folder) *clientPortServer {
	f := &clientPortServer{server: server, reclaimer: u, launch: l, certs: certs, diskStall: newStallDetector()}
	f.grpc = v3rpc.Server(server, nil, f.interceptUnary, grpc.ChainStreamInterceptor(f.interceptStream), grpc.KeepaliveEnforcementPolicy(keepalivePolicy),
		grpc.StaticStreamWindowSize(flowWindow), grpc.StaticConnWindowSize(flowWindow))
	f.privilegedServer = newUnrestrictedGRPCServer(server)
	mux := http.NewServeMux()
	mux.Handle("GET "+slotPath, newSlotStateHandler(l.Folder, f.currentSlotState))
	mux.HandleFunc("POST "+slotPath, f.handleJoinRequest)
	etcdhttp.HandleHealth(server.Logger(), mux, server)
	etcdhttp.HandleMetrics(mux)
	etcdhttp.HandleVersion(mux, server)
	f.http = &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	return f
}

func (f *clientPortServer) serve(l net.Listener) {
	f.listener = newAuthenticatingListener(l, f.certs, func() bool { return allMembersUseTLS(f.server.Cluster().Members()) })
	m := cmux.New(f.listener)
	m.SetReadTimeout(10 * time.Second)
	own, web, api := m.Match(newSecretPrefixMatcher(f.launch.Secret)), m.Match(cmux.HTTP1Fast()), m.Match(cmux.Any())
	// Each of these goroutines ends when the listener is closed.
	f.wg.Go(func() { _ = f.privilegedServer.Serve(secretStrippingListener{own, len(f.launch.Secret)}) })
	f.wg.Go(func() { _ = f.http.Serve(web) })
	f.wg.Go(func() { _ = f.grpc.Serve(api) })
	f.wg.Go(func() { _ = m.Serve() })

	ctx, cancel := context.WithCancel(context.Background())
	f.cancel = cancel
	f.wg.Go(func() { f.diskStall.run(ctx, string(f.launch.Folder)) })
}

// stop closes all connections at once. It does not stop gracefully, because that would wait until the clients have
// ended all their watches.
func (f *clientPortServer) stop() {
	f.cancel()
	f.listener.Close()
	f.privilegedServer.Stop()
	f.grpc.Stop()
	f.http.Close()
	f.wg.Wait()
}

// interceptUnary is the interceptor for etcd's unary calls. It refuses privileged calls from other machines, and direct
// edits of the keys of Jubatus. While there is no leader, it refuses all but maintenance calls. It refuses writes
// beyond the quota or the rate limit. It also refuses writes while the ensemble is still forming, since the ensemble
// and its data may then still be discarded.
func (f *clientPortServer) interceptUnary(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	if err := f.authorize(ctx, info.FullMethod, req); err != nil {
		return nil, err
	}
	if isManualKeyEdit(req) {
		return nil, errManualEdit
	}
	if err := f.checkReady(); err != nil && !strings.HasPrefix(info.FullMethod, "/etcdserverpb.Maintenance/") {
		return nil, err
	}
	if isWrite(req) {
		if !f.ensembleAcceptsWrites() {
			return nil, status.Error(codes.Unavailable, "the ensemble is not complete yet")
		}
		if err := f.enforceWriteLimits(ctx, req); err != nil {
			return nil, err
		}
	}
	resp, err := handler(ctx, req)
	if s, ok := resp.(*pb.StatusResponse); ok && err == nil {
		// Report the quota that this package enforces, because etcd's own is disabled.
		s.DbSizeQuota = f.reclaimer.quota
	}
	return resp, err
}

// enforceWriteLimits returns an error if the database's quota has no room for what a request writes. It also limits the
// rate at which each host writes.
func (f *clientPortServer) enforceWriteLimits(ctx context.Context, req any) error {
	message, ok := req.(proto.Message)
	if !ok {
		return nil
	}
	size := proto.Size(message)
	if mayAddData(req) && !f.reclaimer.tryMakeRoomForWrite(ctx, size) {
		u := f.reclaimer.usage()
		return status.Errorf(codes.ResourceExhausted, "the cluster's coordination is full: its data has %d MB of at most %d; "+
			"find and delete what is not needed: etcdctl get --prefix / --keys-only", u.inUse>>20, u.quota>>20)
	}
	var host netip.Addr
	if p, ok := peer.FromContext(ctx); ok {
		host = ipAddressOf(p.Addr)
	}
	if err := f.writeLimiter.waitForWriteAllowance(ctx, host, size); err != nil {
		return err
	}
	f.reclaimer.bytesWritten.Add(int64(size))
	return nil
}

func (f *clientPortServer) interceptStream(srv any, s grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	if err := f.authorize(s.Context(), info.FullMethod, nil); err != nil {
		return err
	}
	if err := f.checkReady(); err != nil {
		return err
	}
	return handler(srv, s)
}

// authorize returns an error if the caller may not call method with req. Calls that could stop the ensemble or change
// its members must come from this machine, or from a node with a certificate.
func (f *clientPortServer) authorize(ctx context.Context, method string, req any) error {
	if isPublicCall(method, req) {
		return nil
	}
	if p, ok := peer.FromContext(ctx); ok && isLocalOrAuthenticated(p.Addr) {
		return nil
	}
	what := path.Base(method)
	if writesMembershipKeys(req) {
		what += " of the ensemble's own keys"
	}
	return status.Errorf(codes.PermissionDenied, "%s accepts %s only from its own machine", f.launch.Slot, what)
}

// checkReady returns an error while there is no leader, or while this member is a follower whose disk hangs. It does
// not use etcd's own ReadyNotify, which can be seconds late.
func (f *clientPortServer) checkReady() error {
	switch leader := f.server.Leader(); {
	case leader == 0:
		return status.Error(codes.Unavailable, "the member has found no majority yet")
	case leader != f.server.MemberID() && f.diskStall.isDiskProbeOverdue():
		return status.Error(codes.Unavailable, "writes to the member's disk hang")
	}
	return nil
}

func isWrite(req any) bool {
	switch req.(type) {
	case *pb.RangeRequest, *pb.MemberListRequest, *pb.StatusRequest, *pb.AlarmRequest, *pb.HashKVRequest:
		return false
	}
	return true
}

// ensembleAcceptsWrites reports whether the ensemble has finished forming and accepts writes, according to this
// member's local data.
func (f *clientPortServer) ensembleAcceptsWrites() bool {
	if f.acceptsWrites.Load() {
		return true
	}
	resp, err := f.server.Range(context.Background(), &pb.RangeRequest{Key: []byte(openKey), Serializable: true, CountOnly: true})
	if err == nil && resp.Count > 0 {
		f.acceptsWrites.Store(true)
		return true
	}
	return false
}

// currentSlotState returns the state of the slot and of its running member, which other slots and commands fetch over
// HTTP.
func (f *clientPortServer) currentSlotState(ctx context.Context) Answer {
	// The error can be ignored. For an unreadable file, readMembershipRecord returns a Record which claims that the
	// slot has joined an ensemble for good. That keeps the other slots from founding a second one.
	record, _ := readMembershipRecord(string(f.launch.Folder))
	s := &Status{
		ID:      ID(f.server.MemberID()),
		Leader:  f.server.Leader() == f.server.MemberID(),
		Version: version.Version,
		Size:    f.server.Backend().Size(), InUse: f.server.Backend().SizeInUse(), Quota: f.reclaimer.quota,
		Ensemble: f.readEnsemble(ctx),
	}
	for _, a := range f.server.Alarms() {
		if a.Alarm == pb.AlarmType_CORRUPT {
			s.Corrupt = append(s.Corrupt, ID(a.MemberID))
		}
	}
	if own := s.Ensemble.member(s.ID); own != nil {
		s.Learner = own.Learner
	}
	return Answer{
		Address: f.launch.Slot.String(), List: f.launch.List,
		Record: record, Data: true, Process: f.launch.Process, Member: s,
		Expires: certExpiry(f.certs),
	}
}

// readEnsemble returns the state of the ensemble, from a linearizable read if possible, and otherwise from local data.
func (f *clientPortServer) readEnsemble(ctx context.Context) Ensemble {
	ctx, cancel := context.WithTimeout(ctx, quorumReadTimeout)
	defer cancel()
	all := &pb.RangeRequest{Key: []byte(etcd.EnsembleKeys), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(etcd.EnsembleKeys))}
	e := Ensemble{ID: ID(f.server.Cluster().ID()), Encrypted: f.certs != nil && allMembersUseTLS(f.server.Cluster().Members())}
	var resp *pb.RangeResponse
	err := f.checkReady()
	if err == nil {
		if resp, err = f.server.Range(ctx, all); err != nil {
			f.diskStall.requestProbe()
		}
	}
	if e.Serves = err == nil; !e.Serves {
		all.Serializable = true
		resp, err = f.server.Range(context.Background(), all)
	}
	if err == nil {
		keys := make(map[string]string, len(resp.Kvs))
		for _, kv := range resp.Kvs {
			keys[string(kv.Key)] = string(kv.Value)
		}
		e.fillFromEtcdKeys(keys)
	}
	for _, m := range f.server.Cluster().Members() {
		if len(m.PeerURLs) == 0 {
			continue
		}
		peer := hostPortOfPeerURL(m.PeerURLs[0])
		e.Members = append(e.Members, Member{
			ID: ID(m.ID), Peer: peer, Learner: m.IsLearner, Address: e.inferMemberClientAddress(ID(m.ID), peer),
		})
	}
	return e
}

// fillFromEtcdKeys fills in the fields of e that are stored in etcd, from keys, which maps etcd keys to their values.
func (e *Ensemble) fillFromEtcdKeys(keys map[string]string) {
	_, e.Open = keys[openKey]
	if wanted := keys[etcd.MembersKey]; wanted != "" {
		e.Wanted = strings.Split(wanted, ",")
	}
	e.Ancestors = parseIDs(keys[etcd.AncestorsKey])
	e.Voters, _ = strconv.Atoi(keys[votersKey]) // 0 if there is no such key
	e.Learner = keys[etcd.LearnerKey]
	e.Confirmed = make(map[ID]string)
	for key, value := range keys {
		if text, ok := strings.CutPrefix(key, confirmedKeys); ok {
			for _, id := range parseIDs(text) {
				e.Confirmed[id] = value
			}
		}
	}
}

// inferMemberClientAddress returns the client address of the member id, whose peer address is peer. It prefers the
// address in e.Confirmed, and then the slot in e.desiredMemberSlots that has this peer address. If there is neither, it
// assumes that the client port is the peer port minus one.
func (e *Ensemble) inferMemberClientAddress(id ID, peer string) string {
	if address := e.Confirmed[id]; address != "" {
		return address
	}
	slots := e.desiredMemberSlots()
	i := slices.IndexFunc(slots, func(w string) bool {
		s, err := parseSlot(w)
		return err == nil && s.peerAddr() == peer
	})
	if i >= 0 {
		return slots[i]
	}
	s, err := parseSlot(peer)
	if err != nil {
		return peer
	}
	return Slot{Host: s.Host, Port: s.Port - 1, PeerPort: s.Port}.String()
}

func parseIDs(text string) (ids []ID) {
	for word := range strings.SplitSeq(text, ",") {
		var id ID
		if id.UnmarshalText([]byte(word)) == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

func joinIDs(ids []ID) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = id.String()
	}
	return strings.Join(words, ",")
}
