package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/visor"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// sessionLimit is how long the sessions of a machine that has failed can last.
const sessionLimit = 20 * time.Second

var errRemoved = errors.New("has been removed already")

type removeOptions struct {
	commonOptions
	gone, cancel bool
}

func (o *removeOptions) flags() []cli.Flag {
	return []cli.Flag{
		o.waitFlag(),
		&cli.BoolFlag{Name: "yes", Aliases: []string{"y"}, Usage: "do not ask", Destination: &o.yes},
		&cli.BoolFlag{Name: "gone", Usage: "the machine will never return: give up what only it has", Destination: &o.gone},
		&cli.BoolFlag{Name: "cancel", Usage: "keep a machine whose servers have not all moved yet", Destination: &o.cancel},
	}
}

// removal removes one machine from the cluster.
type removal struct {
	*run
	site      site // as it was when the machine was found
	machine   machine
	departure wanted.Departure
}

func (r *run) removeMachine(o *removeOptions) error {
	rm := &removal{run: r, departure: wanted.Departure{Gone: o.gone}}
	err := rm.findMachine()
	if errors.Is(err, errRemoved) && !o.cancel {
		r.printf("%v\n", err)
		return nil
	}
	if err != nil {
		return err
	}
	if o.cancel {
		return rm.keepMachine()
	}
	return rm.remove()
}

// remove records the departure, unless an earlier command has done so, and waits until the machine has left.
func (r *removal) remove() error {
	m, gone := r.machine, r.departure.Gone
	r.departure.Host, r.departure.Slot = m.Address, m.slot
	if before, leaves := r.site.record.Leaving[m.Name]; !leaves || gone && !before.Gone {
		question, err := r.checkRemoval()
		if err == nil {
			err = r.confirm(question)
		}
		if err == nil {
			err = r.recordRemoval()
		}
		if err != nil {
			return err
		}
	}
	if err := r.awaitRemoval(); err != nil {
		return err
	}
	r.printf("removed the machine %s at %s\n", m.Name, m.Address)
	if !gone || m.faulty {
		r.printf("Stop jubatus up there. The cluster no longer needs its directory.\n")
	}
	return nil
}

// findMachine looks up the machine in the first argument. With --gone, it waits until the machine's sessions have ended.
func (r *removal) findMachine() error {
	gone := r.departure.Gone
	for end := time.Now().Add(sessionLimit); ; time.Sleep(time.Second) {
		s, err := r.readSite(r.ctx)
		if err != nil {
			return err
		}
		arg := cmp.Or(r.machine.Name, s.expand(r.args[0])) // later polls use the name, because the ports vanish with the session
		all := slices.DeleteFunc(s.machines(), func(m machine) bool {
			return arg == "" || !slices.Contains([]string{m.Name, m.Address, m.agent, m.slot}, arg)
		})
		if len(all) > 1 { // a machine can have the address of one that it has replaced
			all = slices.DeleteFunc(all, func(m machine) bool { return gone == (m.agent != "") })
			all = preferRecent(all)
			if len(all) != 1 || !gone && s.unclaimed(arg) > 0 {
				return fmt.Errorf("several machines have the address %s: use the name that jubatus machine list shows", arg)
			}
		}
		if len(all) == 0 && s.certificate(arg, true) != nil {
			return fmt.Errorf("the machine %s %w", arg, errRemoved)
		}
		if slot := s.slotAt(arg); len(all) == 0 && slot != "" {
			return fmt.Errorf("no machine has the address %s now, but a member of the coordination service is left there: "+
				"jubatus cluster remove %s", arg, shell.Quote(slot))
		}
		if len(all) == 0 {
			return fmt.Errorf("there is no machine %q; jubatus machine list shows their names and addresses", arg)
		}
		m := all[0]
		r.site, r.machine = s, m

		// With --gone, the rest of the loop waits for the machine's sessions to end. A faulty machine may keep them, and
		// one whose certificate is revoked cannot rejoin, so neither is a reason to refuse.
		revokedLongEnough := m.revoked && time.Now().After(end)
		if !gone || m.faulty || revokedLongEnough {
			return nil
		}
		if m.agent == "" {
			if err := r.checkUnregistered(); err == nil || time.Now().After(end) {
				return err
			}
			continue
		}
		if _, err := r.children(m); err == nil && !m.revoked || time.Now().After(end) {
			return fmt.Errorf("the machine %s is running: remove it without --gone, which moves its data first. "+
				"If that fails, stop the machine, and use --gone again", m.Name)
		}
	}
}

// preferRecent leaves out the machines whose certificates have expired, unless there are no others.
func preferRecent(all []machine) []machine {
	recent := slices.DeleteFunc(slices.Clone(all), func(m machine) bool { return m.expired && m.agent == "" })
	if len(recent) == 0 {
		return all
	}
	return recent
}

// expand adds the domain to a machine's short host name, such as that of a pod. Any other or ambiguous text stays as it is.
func (s site) expand(text string) string {
	var matches []string
	for _, c := range s.certs {
		short, _, _ := strings.Cut(c.Address, ".")
		if c.Name == text && c.Role == cert.Node {
			return text
		}
		if short == text && c.Role == cert.Node && net.ParseIP(c.Address) == nil && !slices.Contains(matches, c.Address) {
			matches = append(matches, c.Address)
		}
	}
	if len(matches) != 1 {
		return text
	}
	return matches[0]
}

func (r *removal) children(m machine) ([]visor.Child, error) {
	ctx, cancel := context.WithTimeout(r.ctx, 2*time.Second)
	defer cancel()
	return r.network.Children(ctx, m.agent)
}

// checkRemoval returns the question for the user, or an error if a machine cannot be removed safely.
func (r *removal) checkRemoval() (question string, err error) {
	m := r.machine
	if !r.departure.Gone && (m.agent == "" || m.revoked) {
		return "", fmt.Errorf("the machine %s is not connected, so its data cannot move: start jubatus up there. "+
			"If it will never return: jubatus machine remove --gone %s", m.Name, shell.Quote(m.Name))
	}
	if err := checkStaying(r.site.record, r.site.connected, m.Name); err != nil {
		return "", err
	}
	if err := fleet.KeepsMajority(r.site.survey, m.slot); err != nil {
		return "", err
	}
	if r.departure.Gone {
		if err := r.site.checkDistinct(m); err != nil {
			return "", err
		}
		losses, err := r.losses()
		if err != nil {
			return "", err
		}
		more, err := r.checkUnmanaged()
		return fmt.Sprintf("%sGive up the machine %s at %s for good?", losses+more, m.Name, m.Address), err
	}
	if err := r.checkFaulty(); err != nil {
		return "", err
	}
	children, err := r.children(m)
	if err != nil && !m.faulty { // the agent of a faulty machine may wait for its disk
		return "", fmt.Errorf("the machine %s does not answer: %w. If it will never return, stop it, and use --gone", m.Name, err)
	}
	for _, c := range children {
		if !r.site.record.Has(c.Type, c.Name) {
			return "", fmt.Errorf("the machine runs a server of %s/%s, which was not created with jubatus model, and cannot move by itself: "+
				"export it, and create a model --from the file. Or start others with jubactl, and stop this one with SIGTERM", c.Type, c.Name)
		}
	}
	if _, err := r.checkUnmanaged(); err != nil {
		return "", err
	}
	if len(r.site.record.Staying(r.site.connected)) <= 3 {
		question = "Fewer than three machines remain, so the cluster does not survive every failure of one. To avoid that, add a machine first.\n"
	}
	return fmt.Sprintf("%sMove %s off the machine %s at %s, and remove it?", question, backup.Count(m.Servers), m.Name, m.Address), nil
}

// checkStaying returns an error unless the other machines can take over from the named one.
func checkStaying(record wanted.Record, connected []wanted.Machine, name string) error {
	others := slices.DeleteFunc(record.Staying(connected), func(m wanted.Machine) bool { return m.Name == name })
	servers := 0
	for _, m := range record.Models {
		servers += m.Servers
	}
	switch {
	case len(others) == 0:
		return errors.New("no other machine would be left: first add one, with the command that jubatus cert token prints")
	case record.Room(others) < 0:
		return fmt.Errorf("the other machines have no room for %s: first add a machine, or use jubatus model scale or jubatus up --max_servers", backup.Count(servers))
	}
	return nil
}

// recordRemoval records a departure, unless too few machines would stay by now.
func (r *removal) recordRemoval() error {
	name, d := r.machine.Name, r.departure
	return wanted.Change(r.ctx, r.c, func(record *wanted.Record) error {
		connected, err := wanted.Machines(r.ctx, r.c)
		if err == nil {
			err = checkStaying(*record, connected, name)
		}
		if before, leaves := record.Leaving[name]; !leaves || d.Gone && !before.Gone {
			record.Leaving[name] = d
		}
		return err
	})
}

func (r *removal) keepMachine() error {
	err := wanted.Change(r.ctx, r.c, func(record *wanted.Record) error {
		if d := record.Leaving[r.machine.Name]; d.Drained || d.Gone {
			return errors.New("it is too late: when the removal is complete, let the machine join again")
		}
		delete(record.Leaving, r.machine.Name)
		return nil
	})
	if err == nil {
		r.printf("the machine %s stays\n", r.machine.Name)
	}
	return err
}

// obstacles describes which of the named models cannot move, because a server does not start or reports a fault, or a file fails.
func (r *removal) obstacles(ctx context.Context, names []string) (text string) {
	all, _ := diagnosis.Observe(ctx, r.c, r.network, "") // the caller reports a service that does not answer
	for _, o := range all {
		if !slices.Contains(names, o.Cluster.Name) {
			continue
		}
		if state, _ := o.Pending(); o.Stuck() {
			text += "; " + o.Name + ": " + state
		} else if causes := o.Causes(); causes != "" {
			text += "; " + o.Name + ": " + causes
		}
	}
	return text
}

// awaitRemoval waits until a machine is no longer in the record, and its certificate is revoked.
func (r *removal) awaitRemoval() error {
	ctx, cancel := r.waiting()
	defer cancel()
	self, drained, obstacles := r.network.Certs != nil && r.machine.Name == r.network.Self(), false, ""
	return r.waiter().Until(ctx, "the machine "+r.machine.Name+" is not removed yet", func(thorough bool) (string, error) {
		// If this is the machine that is removed, a read after its revocation is retried until its deadline.
		reading, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()

		record, err := wanted.Read(reading, r.c)
		switch {
		case err == nil:
		case !self || !r.network.Certs.Revoked(r.machine.Name) && !cert.IsRejection(err):
			return err.Error(), nil
		case drained: // the agents have finished the removal between two polls
			return "", nil
		default:
			return "", errors.New("this machine has lost its access. On another one, jubatus machine list shows whether its removal is complete")
		}
		d, leaves := record.Leaving[r.machine.Name]
		drained = drained || d.Drained
		if self && d.Released && enroll.Revoke(ctx, r.c, r.machine.Name) == nil { // once revoked, this process can no longer read the record
			return "", nil
		}
		if leaves {
			connected, err := wanted.Machines(ctx, r.c)
			if err != nil {
				return err.Error(), nil
			}
			what, _ := diagnosis.Departure(record, r.machine.Name, connected)
			if thorough {
				obstacles = r.obstacles(ctx, record.Uses(r.machine.Name))
				if obstacles != "" {
					obstacles += "; " + r.nextStep(ctx, record)
				}
			}
			return what + obstacles, nil
		}
		present, err := issued.HasMachine(ctx, r.c, r.machine.Name)
		if err != nil {
			return err.Error(), nil
		}
		if present {
			return "", errors.New("the removal has been cancelled meanwhile, or undone by a restore")
		}
		return "", nil
	})
}
