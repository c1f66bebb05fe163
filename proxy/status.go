package proxy

import (
	"context"
	"maps"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/token"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// handleProxyStatus serves the RPC method get_proxy_status, which returns the proxy's options and counters. It ignores
// the params.
func (p *Proxy) handleProxyStatus(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
	p.requests.Add(1)
	o := &p.opt
	connected := ""
	if o.Coordinator != nil {
		connected = o.Coordinator.Endpoint()
	}
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	seconds := func(d time.Duration) string { return number(int64(d / time.Second)) }
	status := procinfo.Status(o.Program, o.Version, time.Unix(p.startedAt.Load(), 0), time.Now())
	maps.Copy(status, map[string]string{
		"threadnum":            number(int64(o.Threads)),
		"timeout":              seconds(o.Timeout),
		"logdir":               o.LogDir,
		"log_config":           o.LogConfig,
		"zookeeper":            o.ZooKeeper,
		"connected_zookeeper":  connected,
		"zookeeper_timeout":    number(int64(o.ZooKeeperTimeout)),
		"interconnect_timeout": seconds(o.InterconnectTimeout),
		"session_pool_expire":  seconds(o.PoolExpire),
		"session_pool_size":    number(int64(o.PoolSize)),
		"request_count":        strconv.FormatUint(p.requests.Load(), 10),
		"forward_count":        strconv.FormatUint(p.forwarded.Load(), 10),
	})
	set := func(key, value string) { status[key] = value }
	p.server.Status(set)
	p.comparisons.addStatusEntries(set)
	if certs := o.Access.Certs; certs != nil {
		status["certificate_expires"] = number(certs.Certificate().NotAfter.Unix())
		status[token.DigestKey] = certs.TokensDigest()
	}
	return wire.AppendStatus(out, p.id.Load().String(), status), nil
}
