package top

import (
	"fmt"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// headline says how a cluster is doing, in the words of the page in
// rpc/web/page/health.js, and whether something is wrong.
func headline(v *overview.View) (title, detail string, bad bool) {
	var servers, away, others []overview.Process
	hosts := make(map[string]int)
	for _, p := range v.Processes {
		switch {
		case p.Kind == activity.Server:
			servers = append(servers, p)
			hosts[host(p.Addr)]++
			if p.State == overview.Away {
				away = append(away, p)
			}
		case p.State == overview.Away:
			others = append(others, p)
		}
	}
	var names []string
	if len(away) > 0 {
		for _, p := range away {
			name := p.Addr
			if len(hosts) == len(servers) {
				name = host(p.Addr)
			}
			names = append(names, name)
		}
		detail = "Since " + clock(away[0].Since) + ". " + rest(len(servers)-len(away))
		if v.Problem != "" {
			detail += " Not ready: " + activity.Visible(v.Problem, 300)
		}
		return subject(names) + " not answer", detail, true
	}
	if e := v.Ensemble; e != nil {
		running := 0
		for _, m := range e.Members {
			if m.State != "away" {
				running++
			}
		}
		if running < e.Needed {
			return "Nothing is shared", fmt.Sprintf("Servers still answer; MIX waits for %d of %d members of the coordination service.",
				e.Needed, len(e.Members)), true
		}
	}
	if len(others) > 0 {
		for _, p := range others {
			names = append(names, "The "+p.Kind+" "+p.Addr)
		}
		return subject(names) + " not answer", "Since " + clock(others[0].Since) + ". The servers go on.", true
	}

	switch fault := firstFault(v); {
	case v.Problem != "":
		return "Not ready", activity.Visible(v.Problem, 300), true
	case v.Ensemble != nil && v.Ensemble.Problem != "":
		return "Coordination needs attention", `See "jubatus cluster check": ` + activity.Visible(v.Ensemble.Problem, 300), true
	case fault != "":
		return "Needs attention", activity.Visible(fault, 300), true
	case len(servers) == 0:
		return "No servers yet", "Start one, and it appears here.", false
	case len(servers) == 1 && v.Ensemble == nil:
		return "One server, on its own", "It has no others to share with, so there is no MIX.", false
	default:
		return "All well", sharing(v.Now, servers), false
	}
}

// firstFault returns the first warning of a fault in the shown model or in a machine, or "".
func firstFault(v *overview.View) string {
	for _, risk := range v.Risks {
		relevant := risk.Name == "" || risk.Cluster == v.Cluster
		if risk.Cost == activity.CostFault && relevant {
			return risk.What
		}
	}
	return ""
}

// subject returns names as the subject of a sentence, with do or does.
func subject(names []string) string {
	last := len(names) - 1
	if last == 0 {
		return names[0] + " does"
	}
	return strings.Join(names[:last], ", ") + " and " + names[last] + " do"
}

func rest(n int) string {
	switch n {
	case 0:
		return "No server is left."
	case 1:
		return "The other one answers."
	default:
		return fmt.Sprintf("The other %d answer.", n)
	}
}

func sharing(now float64, servers []overview.Process) string {
	if len(servers) == 1 {
		return "One server. Start more with the same name, and they share what they learn."
	}
	mixed := 0.0
	for _, p := range servers {
		mixed = max(mixed, p.Mixed)
	}
	if mixed == 0 {
		return fmt.Sprintf("%d servers. They have not shared anything yet.", len(servers))
	}
	return fmt.Sprintf("%d servers share one model, last mixed %s ago.", len(servers), span(now-mixed))
}

func host(addr string) string { return addr[:max(0, strings.LastIndexByte(addr, ':'))] }

func clock(t float64) string { return time.UnixMicro(int64(t * 1e6)).Format(time.TimeOnly) }
