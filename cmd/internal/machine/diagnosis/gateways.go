package diagnosis

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/access"
)

// GatewayNetwork is the part of fleet.Network that reads the status of gateways.
type GatewayNetwork interface {
	ProxyStatus(ctx context.Context, addr string) (map[string]string, error)
}

// GatewayStatuses returns the status of each registered gateway that answers, by its address.
func GatewayStatuses(ctx context.Context, c coord.Coordinator, network GatewayNetwork) (map[string]map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, statusLimit)
	defer cancel()
	gateways, err := coord.FetchNodes(ctx, c, coord.ProxiesPath(activity.Gateway))
	if err != nil {
		return nil, err
	}

	statuses := map[string]map[string]string{}
	var mu sync.Mutex // guards statuses
	var calls sync.WaitGroup
	for _, id := range gateways {
		calls.Go(func() {
			if status, err := network.ProxyStatus(ctx, id.Addr()); err == nil {
				mu.Lock()
				defer mu.Unlock()
				statuses[id.Addr()] = status
			}
		})
	}
	calls.Wait()
	return statuses, nil
}

// TrustedProxyRisks returns a warning for each gateway that gives the role of an address to a reverse proxy's clients.
func TrustedProxyRisks(statuses map[string]map[string]string) (risks []activity.Risk) {
	for _, addr := range slices.Sorted(maps.Keys(statuses)) {
		if proxy := statuses[addr][access.TrustedProxyKey]; proxy != "" {
			risks = append(risks, activity.Risk{
				Cost:   activity.CostAccess,
				What:   "at the gateway " + addr + ", " + proxy,
				Remedy: access.TrustedProxyRemedy + ". This warning ends an hour after the last such request",
			})
		}
	}
	return risks
}
