package proxy

import (
	"context"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/rpc"
)

// Closing a proxy ends its calls with errors. These must not be logged as failures of the servers.
func TestClosedProxyBlamesNoServer(t *testing.T) {
	probe := func(context.Context, string) error { return nil }
	all := newBackendSet(0, probe, func(b *backend, _ bool) { t.Errorf("the condition of %s has changed", b.addr) })
	b := all.get(coord.Identity{Host: "10.0.0.1", Port: 1})

	all.close()
	all.recordFailure(b, rpc.ErrClosed)
}

// The proxy forgets a server only if no cluster has it, and nothing is known against it.
func TestRetain(t *testing.T) {
	all := newBackendSet(0, nil, nil)
	defer all.close()
	get := func(name string) *backend { return all.get(coord.Identity{Host: name}) }
	before := map[string]*backend{}
	for _, name := range []string{"wanted", "withdrawn", "suspect", "gone"} {
		before[name] = get(name)
	}
	before["withdrawn"].withdrawn.Store(true)
	before["suspect"].condition.Store(uint32(suspect))

	all.dropUnwantedHealthyServers(func(id coord.Identity) bool { return id.Host == "wanted" })
	for name, b := range before {
		if forgotten := get(name) != b; forgotten != (name == "gone") {
			t.Errorf("%s is forgotten: %t", name, forgotten)
		}
	}
}
