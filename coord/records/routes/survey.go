package routes

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// surveyed has the routes that a survey has found, by the paths of a View. It is immutable.
type surveyed struct {
	actives     map[string][]coord.Identity
	rings       map[string]*coord.Ring
	unready     error
	reconnected bool // there is a session again, so the view takes precedence
}

func (s *surveyed) add(m activity.Cluster, servers []coord.Identity) {
	entries := map[string]coord.Identity{}
	for _, id := range servers {
		for _, hash := range coord.VirtualNodes(id) {
			entries[hash] = id
		}
	}
	s.actives[coord.ActivesPath(m.Type, m.Name)], s.rings[coord.RingPath(m.Type, m.Name)] = servers, coord.NewRing(entries)
}

// finding is the result of asking an address which model it serves.
type finding struct {
	serves activity.Cluster // zero unless a ready server answers
	silent bool             // no answer, but a server may run there that other gateways can reach

	needsHolder bool // the server refuses updates unless it reaches another machine
}

// askLimit is how long a process may take to answer a survey.
const askLimit = time.Second

// askRate is how many servers a gateway asks per second, on average.
const askRate = 20

// surveyPause returns the time between two surveys of the models' servers. An overloaded machine loses its sessions, and would
// never regain them if all gateways then called hundreds of its servers every second.
func surveyPause(models []model) time.Duration {
	servers := 0
	for _, m := range models {
		servers += len(m.Servers)
	}
	return max(period, time.Duration(servers)*time.Second/askRate)
}

// These errors name no model, because any caller may ask whether a gateway is ready.
var (
	errNoServers = errors.New("the gateway reaches neither the coordination service nor a server")
	errCutOff    = errors.New("the gateway reaches neither the coordination service nor the servers of some models")
	errAlone     = errors.New("the gateway answers queries, but no updates: it reaches neither the coordination service nor a second machine")
)

// survey replaces the routes by those that servers and agents confirm.
func (t *Table) survey(ctx context.Context, pool *rpc.Pool) {
	agents := t.known.Agents
	if t.Agent != "" && !slices.Contains(agents, t.Agent) {
		agents = append(slices.Clip(agents), t.Agent)
	}

	var mu sync.Mutex
	asking := wait.NewPacedCalls()
	found := map[coord.Identity]finding{}
	ask := func(id coord.Identity) {
		mu.Lock()
		defer mu.Unlock()
		if _, asked := found[id]; !asked {
			found[id] = finding{}
			asking.Go(func() {
				f := askServer(ctx, pool, id)
				mu.Lock()
				defer mu.Unlock()
				found[id] = f
			})
		}
	}
	for _, m := range t.known.Models {
		for _, id := range m.Servers {
			ask(id)
		}
	}

	var askingAgents sync.WaitGroup
	for _, addr := range agents {
		askingAgents.Go(func() {
			for _, id := range askAgent(ctx, pool, addr) {
				ask(id)
			}
		})
	}
	askingAgents.Wait() // before asking.Wait, because the agents' answers start further calls
	asking.Wait()

	routes, unready := decide(t.known.Models, found, t.Pairs.Names())
	s := &surveyed{actives: map[string][]coord.Identity{}, rings: map[string]*coord.Ring{}, unready: unready}
	var all []activity.Cluster
	for _, m := range routes {
		s.add(m.Cluster, m.Servers)
		all = append(all, m.Cluster)
	}
	t.surveyed.Store(s)
	t.Clusters.SetPartial(all)
	t.Models.SetPartial(t.Pairs.Models(all))
}

// decide returns the routes of the known and the newly found models, and why the gateway is not ready, or nil. A silent server
// stays in its route, so that a broadcast does not succeed without it. Challengers do not affect readiness, nor do models whose
// servers are certainly down: no gateway can serve those.
func decide(known []model, found map[coord.Identity]finding, names wanted.Names) (routes []model, unready error) {
	answering := map[activity.Cluster][]coord.Identity{}
	for id, f := range found {
		if f.serves != (activity.Cluster{}) {
			answering[f.serves] = append(answering[f.serves], id)
		}
	}
	if len(answering) == 0 {
		unready = errNoServers
	}
	for _, m := range known {
		servers := answering[m.Cluster]
		delete(answering, m.Cluster)
		silent := slices.DeleteFunc(slices.Clone(m.Servers), func(id coord.Identity) bool { return !found[id].silent })
		if len(silent) > 0 && unready == nil && !names.Challenges(m.Type, m.Name) {
			unready = obstacle(servers, silent, found)
		}
		routes = append(routes, model{m.Cluster, append(servers, silent...)})
	}
	for m, servers := range answering {
		routes = append(routes, model{m, servers})
	}
	for _, m := range routes {
		slices.SortFunc(m.Servers, func(a, b coord.Identity) int { return strings.Compare(a.String(), b.String()) })
	}
	return routes, unready
}

// obstacle returns why other gateways may serve a model better, given its answering and its silent servers, or nil.
func obstacle(answering, silent []coord.Identity, found map[coord.Identity]finding) error {
	if len(answering) == 0 {
		return errCutOff
	}

	elsewhere := func(id coord.Identity) bool { return id.Host != answering[0].Host }
	alone := !slices.ContainsFunc(answering, elsewhere) && slices.ContainsFunc(silent, elsewhere)
	if alone && found[answering[0]].needsHolder {
		return errAlone
	}
	return nil
}

// askServer finds out which model is served at an address.
func askServer(ctx context.Context, pool *rpc.Pool, id coord.Identity) (f finding) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	result, err := pool.Call(ctx, id.Addr(), 0, "get_status", mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), ""))
	if err != nil {
		var remote *rpc.RemoteError
		return finding{silent: !errors.As(err, &remote) && !errors.Is(err, syscall.ECONNREFUSED)}
	}
	r := mpack.NewReader(result)
	d := mpack.Decode(&r)
	d.Map()
	d.Raw() // the server's identity
	ready := true
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		switch key, value := string(d.Raw()), string(d.Raw()); key {
		case "type":
			f.serves.Type = value
		case "name":
			f.serves.Name = value
		case "copies":
			f.needsHolder = value == "2"
		case "lifecycle_reason", "hold", "withdrawn":
			ready = ready && value == ""
		}
	}
	if !ready || !coord.ValidName(f.serves.Name) {
		return finding{}
	}
	return f
}

// askAgent returns the servers that an agent runs, or none if it does not answer.
func askAgent(ctx context.Context, pool *rpc.Pool, addr string) (ids []coord.Identity) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	result, err := pool.Call(ctx, addr, 0, overview.Method, mpack.AppendFloat64(mpack.AppendArrayHeader(nil, 1), activity.Seconds(time.Now())))
	r := mpack.NewReader(result)
	var report activity.Report
	if err != nil || json.Unmarshal(mpack.Decode(&r).Raw(), &report) != nil {
		return nil
	}
	for _, c := range report.Children {
		host, port, _ := net.SplitHostPort(c.Addr)
		if n, err := strconv.Atoi(port); err == nil {
			ids = append(ids, coord.Identity{Host: host, Port: n})
		}
	}
	return ids
}
