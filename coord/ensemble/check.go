package ensemble

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/errno"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// Problem is a fault of an ensemble, with advice for the operator.
type Problem struct {
	What string `json:"what"`
	Do   string `json:"do"` // how to repair it
}

// certExpiryWarningTime is how long before its expiry a certificate is reported as a problem. Automatic renewal happens
// earlier.
const certExpiryWarningTime = 7 * 24 * time.Hour

// Check returns the problems of the ensemble, the worst first.
func (s *Survey) Check() []Problem {
	switch {
	case len(s.Answers) == 0:
		return []Problem{{
			"no slot answers: " + joinAddresses(s.Asked) + s.describeFailures(s.Asked...),
			"start the cluster's processes on these machines, or correct --cluster",
		}}
	case s.Ensemble == nil:
		return append(s.diagnoseAlarms(), s.explainMissingMajority()...)
	}
	e := s.Ensemble
	problems := s.diagnoseAlarms()
	if !e.Open {
		problems = append(problems, Problem{"the ensemble is not complete, and accepts no writes yet", "see below"})
	}
	voters, up := 0, 0
	for _, v := range e.voters() {
		voters++
		if s.Answers[v.Address].runsMember(v.ID) {
			up++
		}
	}
	for _, w := range e.desiredMemberSlots() {
		if p := s.diagnoseSlot(w); p != (Problem{}) {
			problems = append(problems, p)
		}
	}
	if up < voters && 2*(up-1) <= voters {
		problems = append(problems, Problem{
			fmt.Sprintf("%d of %d members run: the loss of one more stops the cluster's coordination", up, voters),
			"repair what is named above",
		})
	}
	return problems
}

// describeFailures returns the distinct reasons why the addresses in silent have not answered, in parentheses, or "".
func (s *Survey) describeFailures(silent ...string) string {
	var reasons []string
	for _, address := range silent {
		if err := s.failures[address]; err != nil {
			reasons = append(reasons, errno.Network(err))
		}
	}
	if len(reasons) == 0 {
		return ""
	}

	slices.Sort(reasons)
	return " (" + strings.Join(slices.Compact(reasons), "; ") + ")"
}

// diagnoseAlarms returns a problem for each of etcd's CORRUPT alarms, which mean that the members' data differ.
func (s *Survey) diagnoseAlarms() (problems []Problem) {
	for _, address := range s.Asked {
		a := s.Answers[address]
		if a == nil || a.Member == nil {
			continue
		}
		for _, id := range a.Member.Corrupt {
			p := Problem{"the members' data differ, so they accept no writes", "jubatus cluster restore --force FILE, with a backup"}
			if m := a.Member.Ensemble.member(id); m != nil {
				p = Problem{
					"the data of " + m.Address + " differ from those of the other members, so these accept no writes",
					"stop the processes there, and delete that slot's directory in their --coord_dir. " +
						"Run etcdctl alarm disarm on the machine of another member, and start them again",
				}
			}
			if !slices.Contains(problems, p) {
				problems = append(problems, p)
			}
		}
	}
	return problems
}

// diagnoseSlot returns what is wrong at the address w, which should have a member, or the zero Problem.
func (s *Survey) diagnoseSlot(w string) Problem {
	a := s.Answers[w]
	switch {
	case a == nil && s.Ensemble.Voters > 0:
		return Problem{
			w + " does not answer" + s.describeFailures(w),
			"start it again. After ten minutes, another machine that runs jubatus up replaces it if there is one. " +
				"If it is gone for good: jubatus machine remove --gone " + shell.Quote(w),
		}
	case a == nil && s.Ensemble.Open:
		return Problem{
			w + " does not answer" + s.describeFailures(w),
			fmt.Sprintf("start a process there; it heals by itself, also with an empty disk. If the machine is gone for good: "+
				"jubatus cluster replace %s NEW, or jubatus cluster remove %[1]s", shell.Quote(w)),
		}
	case a == nil:
		return Problem{w + " does not answer" + s.describeFailures(w), "start a process there, or restart the others with a list without it"}
	case a.Member == nil:
		return Problem{w + " has no member: " + cmp.Or(a.Waits, "it is starting"), "see the log of " + a.Process.String()}
	case w != s.Ensemble.Learner && !slices.ContainsFunc(s.Ensemble.membersAt(w), func(m Member) bool { return !m.Learner }):
		return Problem{w + " is catching up", "wait; it votes in a few seconds"}
	case !a.Expires.IsZero() && time.Until(a.Expires) < certExpiryWarningTime:
		return Problem{
			fmt.Sprintf("the certificate of %s expires at %s UTC", w, a.Expires.UTC().Format(time.DateTime)),
			"see in the log of \"jubatus up\" there why it was not renewed. If it is your own, replace the files that --tls names",
		}
	case a.Member.InUse > a.Member.Quota*3/4:
		return Problem{
			fmt.Sprintf("the data of %s has %d MB of at most %d; then writes fail", w, a.Member.InUse>>20, a.Member.Quota>>20),
			"find and delete what is not needed: etcdctl get --prefix / --keys-only",
		}
	}
	return Problem{}
}

const noMajorityText = "most members do not answer, so the cluster has no coordination: no new members, configurations or ids, and no MIX"

// explainMissingMajority returns the reasons why there is no majority.
func (s *Survey) explainMissingMajority() []Problem {
	if moved := s.diagnoseMovedSlots(); len(moved) > 0 {
		return moved
	}

	var silent, empty, waiting []string
	var data int
	var problems, stopped []Problem
	for _, address := range s.Asked {
		a := s.Answers[address]
		switch {
		case a == nil:
			silent = append(silent, address)
		case a.Data:
			data++
			if a.Member == nil && a.Waits != "" {
				stopped = append(stopped, Problem{address + " has no member: " + a.Waits, "remove the cause, and the member starts by itself"})
			}
		case a.Record != nil && a.Record.Ensemble == 0:
			// The membership file at this address names no ensemble, so the machine may never have had a member. Do not
			// report its data as lost.
		case a.Record != nil:
			empty = append(empty, address)
		default:
			waiting = append(waiting, address)
		}
	}
	if len(silent) > 0 {
		problems = append(problems, Problem{
			"no answer from " + joinAddresses(silent) + s.describeFailures(silent...),
			"start a process on each of these machines. If they have new addresses, list these in --cluster",
		})
	}
	if len(empty) > 0 {
		problems = append(problems, Problem{
			"the data of " + joinAddresses(empty) + " is lost",
			"nothing, if the others come back: it is copied from them",
		})
	}
	problems = append(problems, stopped...)
	switch {
	case len(waiting) == len(s.Answers):
		for _, address := range waiting {
			problems = append(problems, Problem{
				address + " waits: " + cmp.Or(s.Answers[address].Waits, "the ensemble is being founded"),
				"use the same list on every machine, and start a process on each",
			})
		}
	case len(stopped) > 0 && data > len(silent)+len(empty):
		// Most members still have their data, so do not advise a recovery.
		problems = append(problems, Problem{noMajorityText, "repair what is named above"})
	case data > 0:
		lost := ""
		if len(silent) > 0 {
			lost = " --destroyed " + shell.Quote(joinAddresses(silent))
		}
		problems = append(problems, Problem{
			noMajorityText,
			"start them. If their disks are lost for good: jubatus cluster recover" + lost + ", on a machine that still has its data",
		})
	case len(silent) > 0:
		problems = append(problems, Problem{noMajorityText, "start them. If their disks are lost for good: jubatus cluster restore FILE, with a backup"})
	default:
		problems = append(problems, Problem{
			"no member has any data left",
			"jubatus cluster restore FILE, with a backup or the newest of a slot's " + snapshotDir + "/*.db",
		})
	}
	return problems
}

// diagnoseMovedSlots returns a problem for each machine whose address has changed, and which has its etcd data but
// still waits for the other members. Nothing answers at the old address of such a machine, although no data is lost.
func (s *Survey) diagnoseMovedSlots() (problems []Problem) {
	for _, address := range s.Asked {
		a := s.Answers[address]
		if a == nil || a.Record == nil || !a.Data || a.Member != nil {
			continue
		}
		if former := a.Record.Address; former != "" && former != address {
			problems = append(problems, Problem{
				fmt.Sprintf("the member of %s has moved to %s, and waits: %s", former, address, cmp.Or(a.Waits, "it is starting")),
				"start each machine with the current addresses of all in --cluster, as in: jubatus up --cluster " + shell.Quote(address+",..."),
			})
		}
	}
	if len(problems) == 0 {
		return nil
	}
	return append(problems, Problem{noMajorityText, "repair what is named above. Only if the other disks are lost for good: jubatus cluster recover"})
}

// String returns the program's name and process id.
func (p Process) String() string { return fmt.Sprintf("%s (pid %d)", p.Program, p.PID) }
