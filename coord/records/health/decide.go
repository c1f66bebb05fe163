package health

import (
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// Facts are what the servers of one model know of each other.
type Facts struct {
	Manifest   manifest.Manifest
	Registered []coord.Identity
	Active     []coord.Identity
	Reports    Reports
}

// Faulty reports whether r names a fault. If so, the model's other servers must publish reports, too.
func (r Report) Faulty() bool { return len(r.Unreachable) > 0 || r.Disk != "" || r.Withdrawn != "" }

// Cause returns why the registered server that wrote self should withdraw, or "".
//
// Only the servers of one machine withdraw, and only if that leaves a cluster without faults. So no server withdraws if all are
// slow, or if all ports are closed.
func (f Facts) Cause(self Report) string {
	// A registered server without a report has probably died. Wait until its session ends.
	silent := func(id coord.Identity) bool { return !f.Reports.Has(id) }
	if f.Manifest.Legacy || slices.ContainsFunc(f.Registered, silent) {
		return ""
	}

	faults := f.faults()
	own := slices.IndexFunc(faults, func(x fault) bool { return x.involves(self) })
	if own < 0 || f.choose(faults) != f.machine(self) {
		return ""
	}
	return faults[own].text
}

// Persists reports whether a server that has withdrawn would still do harm.
func (f Facts) Persists(self Report) bool {
	if self.Disk != "" {
		return true
	}

	// If other machines cannot reach each other either, one of them is the cause. It can only withdraw after this server rejoins.
	links := slices.DeleteFunc(f.faults(), func(x fault) bool { return !x.isLink() })
	involved := slices.ContainsFunc(links, func(x fault) bool { return x.involves(self) })
	return involved && f.explains(f.machine(self), links)
}

// Needs reports whether a withdrawn server must rejoin despite its fault, because no other server is active or about to be.
func (f Facts) Needs(self Report) bool {
	// Rejoining is useless during a hold, or after the server was dropped from the roster: it could not answer.
	dropped := !f.Manifest.Has(self.ID) && f.Manifest.OnDisk()
	if dropped || f.Manifest.Hold != "" {
		return false
	}

	isOther := func(id coord.Identity) bool { return id != self.Server }
	takesOver := func(r Report) bool { return isOther(r.Server) && f.canAnswer(r) }
	return !slices.ContainsFunc(f.Active, isOther) && !slices.ContainsFunc(f.Reports, takesOver)
}

// canAnswer reports whether the server of r is active, or would become active if the faulty servers left its MIX.
func (f Facts) canAnswer(r Report) bool {
	waits := r.Standby && r.Disk == "" && slices.Contains(f.Registered, r.Server)
	return waits || slices.Contains(f.Active, r.Server)
}

// fault is a failed probe from one server to another. For a hung disk, from and to are the same server.
type fault struct {
	from, to Report
	text     string
}

func (x fault) isLink() bool { return x.from.Server != x.to.Server }

func (x fault) involves(r Report) bool { return x.from.Server == r.Server || x.to.Server == r.Server }

// faults returns the hung disks, and the failed probes between machines.
func (f Facts) faults() (all []fault) {
	for _, from := range f.Reports {
		if from.Disk == Hung {
			all = append(all, fault{from, from, from.diskHangs()})
		}

		for _, to := range f.Reports {
			_, failed := from.Unreachable[to.Server.Addr()]
			if failed && f.machine(from) != f.machine(to) {
				all = append(all, fault{from, to, from.cannotReach(to.Server.Addr())})
			}
		}
	}
	return all
}

// machine returns the name of a server's machine. If the model has only one, each server counts as a machine.
func (f Facts) machine(r Report) string {
	if slices.ContainsFunc(f.Reports, func(other Report) bool { return other.Machine != r.Machine }) {
		return r.Machine
	}
	return r.Server.Addr()
}

// choose returns the machine whose servers should withdraw, or "".
func (f Facts) choose(faults []fault) string {
	var candidates []string
	for _, r := range f.Reports {
		if machine := f.machine(r); f.explains(machine, faults) && f.canSpare(machine, faults) {
			candidates = append(candidates, machine)
		}
	}
	if len(candidates) == 0 {
		return ""
	}

	// Prefer the target of a failed probe. If a link is cut in one direction, all gateways reach all remaining servers then.
	accused := map[string]int{}
	for _, x := range faults {
		accused[f.machine(x.to)] = 1
	}
	return slices.MaxFunc(candidates, func(a, b string) int {
		return cmp.Or(cmp.Compare(accused[a], accused[b]), cmp.Compare(a, b))
	})
}

// explains reports whether a machine is part of every fault.
func (f Facts) explains(machine string, faults []fault) bool {
	return !slices.ContainsFunc(faults, func(x fault) bool {
		return f.machine(x.from) != machine && f.machine(x.to) != machine
	})
}

// canSpare reports whether the model works better without the servers of a machine.
func (f Facts) canSpare(machine string, faults []fault) bool {
	remaining := map[string]bool{} // the other machines with registered servers
	available := map[string]bool{} // ids of their servers
	answers := false
	for _, r := range f.Reports {
		switch {
		case f.machine(r) == machine:
		case r.Withdrawn != "" || r.Disk != "":
			return false
		case slices.Contains(f.Registered, r.Server):
			remaining[f.machine(r)] = true
			available[r.ID] = true
			answers = answers || f.canAnswer(r)
		}
	}

	// With only two machines that cannot reach each other, neither knows which of them the clients still reach.
	undecidable := len(remaining) < 2 && slices.ContainsFunc(faults, fault.isLink)
	keepsHalf := len(remaining) >= 1+f.absent()
	keepsData := f.Manifest.Ring.Copies == 0 || f.Manifest.Covered(func(id string) bool { return available[id] })
	return answers && keepsHalf && keepsData && !undecidable
}

// absent returns the number of members without a report. Each may be the last server of another machine.
func (f Facts) absent() (n int) {
	for id := range f.Manifest.Roster {
		if !slices.ContainsFunc(f.Reports, func(r Report) bool { return r.ID == id }) {
			n++
		}
	}
	return n
}
