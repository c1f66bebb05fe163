package visor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/internal/statedir"
)

const (
	// sparePorts is the number of extra ports after the regular range. They replace regular ports that other programs
	// occupy.
	sparePorts = 48
	// maxCrashes is how often a child may crash within crashWindow and still be restarted. After one more crash, it
	// counts as failed.
	maxCrashes  = 5
	crashWindow = time.Minute
	// minStableRunTime is how long the replacement of a failed server must run until it no longer counts as failed. A
	// child that runs this long between its crashes stays within the limit of maxCrashes per crashWindow.
	minStableRunTime = crashWindow / maxCrashes
	// handoverGrace is how long a server that "jubatus model" manages may take to hand over its data and leave its
	// cluster before it is killed. It is only a backstop: the server has a limit of its own, which depends on the size
	// of its model.
	handoverGrace = 6 * time.Hour
)

// backoffDelays has the delays before a crashed child is restarted: the first after its first crash within crashWindow,
// the second after its second, and so on.
type backoffDelays [maxCrashes]time.Duration

var defaultBackoff = backoffDelays{
	100 * time.Millisecond, time.Second, 3 * time.Second, 6 * time.Second, 12 * time.Second,
}

// serverSpec has the program, address and options with which the agent starts a server's process.
type serverSpec struct {
	Program string `json:"program"`
	Type    string `json:"type"`
	Name    string `json:"name"`

	// Host and Port are the identity with which the server registers.
	Host string `json:"host"`
	Port int    `json:"port"`

	// Wanted is set if "jubatus model" manages the server's model.
	Wanted bool `json:"wanted,omitempty"`

	Cluster coordinationAddress `json:"cluster"`
	Options storedStartOptions  `json:"options"`

	// Args is the command line of the last process, with the program. The next agent recognizes
	// the process by it.
	Args []string `json:"argv"`
}

// child is a server that the agent supervises, with the state of its current or last process.
type child struct {
	serverSpec
	State State `json:"state"`

	// PID is 0 while there is no process.
	PID int `json:"pid"`

	// StartTime is when the process began, in clock ticks since boot. It distinguishes the process from a later one
	// with its PID.
	StartTime uint64 `json:"ticks"`

	// Started is when the current or last process was started.
	Started  time.Time `json:"started"`
	Restarts int       `json:"restarts"`

	// Crashes has the times of the crashes within crashWindow.
	Crashes []time.Time `json:"deaths,omitempty"`

	// Error and Output are the exit status and the last lines of the last process that ended unexpectedly.
	Error  string     `json:"error,omitempty"`
	Output outputTail `json:"output,omitempty"`

	// Again is set if a stopping child is to be restarted.
	Again bool `json:"again,omitempty"`

	// Leaves is set if the server leaves its cluster for good when it stops, instead of staying a member.
	Leaves bool `json:"-"`

	// Directory is the server's state directory. It is nil unless the agent has assigned one.
	Directory *statedir.State `json:"directory,omitempty"`

	// EndedCleanly is set if the last process has exited with status 0.
	EndedCleanly bool `json:"-"`

	// Due is when a child in Backoff is to be started, or when a stopping child is to be signaled. It is zero once that
	// is done.
	Due time.Time `json:"-"`

	// Deadline is when a stopping child is to be killed. It is zero once that is done.
	Deadline time.Time `json:"-"`

	// Cleaning is set while the coordination nodes of a crashed process are being deleted.
	Cleaning bool `json:"-"`

	// Adopted is set if the child comes from a previous agent and has not been restarted since.
	Adopted bool `json:"-"`

	// Retry is set if the child replaces a server that crashed too often, and "jubatus model" manages its model. It is
	// cleared when a process of the child ends after it has run for at least minStableRunTime.
	Retry bool `json:"-"`
}

// reportedState returns the state of c for metrics. A failed server that "jubatus model" manages is started again each
// minute. Such a server is reported as failed until it has run for minStableRunTime, so that an alert about the failure
// is not cleared by each new attempt.
func (c *child) reportedState(now time.Time) State {
	unproven := c.State == Backoff || c.State == Running && now.Sub(c.Started) < minStableRunTime
	if c.Retry && unproven {
		return Failed
	}
	return c.State
}

// actionKind is what to do with a child.
type actionKind uint8

const (
	spawn        actionKind = iota // start the child's process, then call recordSpawn or recordStartFailure
	terminate                      // ask the process to stop, but to stay a member of its cluster
	retire                         // ask the process to leave its cluster for good
	kill                           // kill the process
	cleanNodes                     // delete the ended process's coordination nodes, then call recordServerDeregistered
	releaseFiles                   // dispose of the output file and state directory of a dropped child
)

// A childAction is something that the agent must do with a child, such as starting or signaling its process.
type childAction struct {
	kind  actionKind
	child *child
}

// exitInfo has the exit status and the last output of a process that has ended.
type exitInfo struct {
	exitedZero bool // the exit status was 0
	text       string

	output outputTail
}

// childScheduler is the state machine that decides when children are started, restarted and stopped. Its methods take
// events and return actions for the agent to execute. They do no I/O and use no clock.
type childScheduler struct {
	ports portPool

	// stopGrace is the time between the request to stop and SIGKILL.
	stopGrace time.Duration
	backoff   backoffDelays
	pace      restartPacer

	// restartsSuspended is set until the other machines can reach this one. No child is restarted meanwhile.
	restartsSuspended bool

	// children is ordered by first start.
	children []*child
}

// startRefusedError contains the reasons why a request to start servers is refused, as lines for the log.
type startRefusedError struct{ lines []string }

func (e *startRefusedError) Error() string { return fmt.Sprint(e.lines) }

func startRefusedf(format string, args ...any) *startRefusedError {
	return &startRefusedError{lines: []string{fmt.Sprintf(format, args...)}}
}

// start increases the number of servers with program and name to n, and replaces failed ones. The function usable
// reports whether a port is free of other processes, and newServer returns the server to start on a port.
func (p *childScheduler) start(program, name string, n int, usable func(port int) bool, newServer func(port int) serverSpec) ([]childAction, error) {
	var actions []childAction
	live, failed := 0, 0
	for _, c := range p.children {
		switch {
		case c.Program != program || c.Name != name:
		case c.State == Failed:
			failed++
		case c.State != Stopping || c.Again:
			live++
		}
	}
	need := n - live
	remaining := max(p.ports.capacity-len(p.children), 0) + failed
	switch {
	case need < 0:
		return nil, startRefusedf("%d %s already running at this machine.", live, name)
	case need > remaining:
		return nil, &startRefusedError{lines: []string{
			fmt.Sprintf("cannot spawn more than %d processes.", p.ports.capacity),
			fmt.Sprintf("currently remaining %d while %d requested.", remaining, need),
		}}
	}

	// Work on a copy, so that p is unchanged if there are too few ports.
	next := *p
	next.children, next.ports = slices.Clone(p.children), p.ports.clone()
	for _, c := range p.children {
		if c.Program == program && c.Name == name && c.State == Failed {
			actions = append(actions, next.dropChild(c)...)
		}
	}
	var fresh []*child
	for range need {
		port, ok := next.ports.takeForCluster(program, name, usable)
		if !ok {
			return nil, startRefusedf("no port is free for %d of %d processes.", need-len(fresh), need)
		}
		next.ports.markUsed(port)
		c := &child{serverSpec: newServer(port), State: Backoff}
		c.Retry = c.Wanted && len(fresh) < failed
		fresh = append(fresh, c)
	}
	inheritStateDirectories(fresh, p.children)
	*p = next
	for _, c := range fresh {
		p.children = append(p.children, c)
		actions = append(actions, childAction{spawn, c})
	}
	return actions, nil
}

// inheritStateDirectories lets new children continue with the models of failed ones: each child in fresh takes over the
// state directory of the child in replaced that had its port.
func inheritStateDirectories(fresh, replaced []*child) {
	for _, c := range fresh {
		for _, failed := range replaced {
			if failed.Port == c.Port && c.canKeepJournal() {
				c.Directory, failed.Directory = failed.Directory, nil
			}
		}
	}
}

// assignOtherPort gives another port to c, which has no process, because the machine's gateway needs its current port.
// The server still finds its state directory.
func (p *childScheduler) assignOtherPort(c *child, usable func(port int) bool) error {
	port, ok := p.ports.takeForCluster(c.Program, c.Name, usable)
	if !ok {
		return fmt.Errorf("%s must leave its port to the gateway, but no other is free", c.logName())
	}
	p.ports.markUsed(port)
	c.Port = port
	return nil
}

// recordSpawn records that a child's process was started.
func (p *childScheduler) recordSpawn(c *child, pid int, startTime uint64, now time.Time) {
	c.State, c.PID, c.StartTime, c.Started, c.Due = Running, pid, startTime, now, time.Time{}
	c.Adopted = false
}

// recordStartFailure records that the process of c could not be started. If c has never run, it is removed. Otherwise
// the failure counts as a crash.
func (p *childScheduler) recordStartFailure(c *child, reason string, now time.Time) []childAction {
	if c.Started.IsZero() {
		return p.dropChild(c)
	}
	p.recordCrash(c, reason, now)
	return nil
}

// recordExit records that the process of c has ended, and returns the actions that follow.
func (p *childScheduler) recordExit(c *child, how exitInfo, now time.Time) []childAction {
	c.PID, c.StartTime = 0, 0
	c.EndedCleanly = how.exitedZero
	if now.Sub(c.Started) >= minStableRunTime {
		c.Retry = false
	}
	asked := c.State == Stopping
	if !asked {
		c.Error, c.Output = how.text, how.output
	}
	if how.exitedZero {
		// A process that exits cleanly has deleted its own nodes in the coordination service. If the agent did not stop
		// it, someone else has stopped it on purpose, by a signal or by deleting its node. So it is only started again
		// if a restart was requested.
		if !c.Again {
			c.Leaves = c.Leaves || !asked
			return p.dropChild(c)
		}
		p.resetAndScheduleStart(c, now)
		return nil
	}
	c.Cleaning = true
	if !asked {
		p.recordCrash(c, how.text, now)
	}
	return []childAction{{cleanNodes, c}}
}

// recordCrash schedules a restart of c, or marks it as failed if it has crashed too often.
func (p *childScheduler) recordCrash(c *child, reason string, now time.Time) {
	c.Error = reason
	c.Crashes = append(recentCrashes(c.Crashes, now), now)
	if len(c.Crashes) > maxCrashes {
		c.State = Failed
		return
	}
	c.State = Backoff
	c.Due = now.Add(p.backoff[len(c.Crashes)-1])
}

// recentCrashes returns a copy of crashes without the times that are older than crashWindow.
func recentCrashes(crashes []time.Time, now time.Time) []time.Time {
	return slices.DeleteFunc(slices.Clone(crashes), func(t time.Time) bool { return now.Sub(t) >= crashWindow })
}

// resetAndScheduleStart makes c due to start at once, and forgets its crashes and restarts.
func (p *childScheduler) resetAndScheduleStart(c *child, now time.Time) {
	c.State, c.Again, c.Due, c.Crashes, c.Restarts, c.Error = Backoff, false, now, nil, -1, ""
	c.Leaves = false
}

// recordServerDeregistered records that the coordination nodes of a child's ended process were deleted.
func (p *childScheduler) recordServerDeregistered(c *child, now time.Time) []childAction {
	c.Cleaning = false
	switch {
	case c.State != Stopping:
		return nil
	case c.Again:
		p.resetAndScheduleStart(c, now)
		return nil
	default:
		return p.dropChild(c)
	}
}

// isWaitingOnlyForRestartDelay reports whether c is in backoff, and nothing but its delay keeps it from being
// restarted.
func (p *childScheduler) isWaitingOnlyForRestartDelay(c *child) bool {
	scheduled := c.State == Backoff && !c.Due.IsZero()
	return scheduled && !p.restartsSuspended && !c.Cleaning
}

// hasUnsentStopSignal reports whether the signal to stop has not been sent to a child yet, because the stops of many
// children are staggered.
func (c *child) hasUnsentStopSignal() bool {
	return c.State == Stopping && c.PID != 0 && !c.Due.IsZero()
}

// popDueActions returns the starts, stop signals and kills of child processes whose time has come by now. It removes
// them from the schedule, so the caller must carry them out.
func (p *childScheduler) popDueActions(now time.Time) []childAction {
	var actions []childAction
	for _, c := range p.children {
		switch {
		case p.isWaitingOnlyForRestartDelay(c) && !now.Before(p.pace.earliestRestart(c.Due)):
			p.pace.recordRestart(now)
			c.Restarts++
			c.Due = time.Time{}
			actions = append(actions, childAction{spawn, c})
		case c.hasUnsentStopSignal() && !now.Before(c.Due):
			c.Due = time.Time{}
			actions = append(actions, childAction{terminate, c})
		case c.State == Stopping && c.PID != 0 && !c.Deadline.IsZero() && !now.Before(c.Deadline):
			c.Deadline = time.Time{}
			actions = append(actions, childAction{kill, c})
		}
	}
	return actions
}

// nextDueTime returns when popDueActions must be called next, or the zero time if nothing is scheduled.
func (p *childScheduler) nextDueTime() time.Time {
	var first time.Time
	for _, c := range p.children {
		at := time.Time{}
		switch {
		case p.isWaitingOnlyForRestartDelay(c):
			at = p.pace.earliestRestart(c.Due)
		case c.hasUnsentStopSignal():
			at = c.Due
		case c.State == Stopping && c.PID != 0:
			at = c.Deadline
		}
		if !at.IsZero() && (first.IsZero() || at.Before(first)) {
			first = at
		}
	}
	return first
}

// stop stops the children for which match reports true. They stay members of their clusters, which expect them back
// with their state directories. Each child is dropped from p.children when its process has ended.
func (p *childScheduler) stop(match func(*child) bool, now time.Time) []childAction {
	var actions []childAction
	preceding := 0
	for _, c := range slices.Clone(p.children) {
		switch {
		case !match(c):
		case c.State == Stopping:
			c.Again = false
			if c.Deadline.After(now.Add(p.stopGrace)) && !c.hasUnsentStopSignal() {
				c.Deadline = now.Add(p.stopGrace)
			}
		case c.PID != 0:
			delay := p.pace.stopSignalDelay(preceding, len(p.children))
			preceding++
			c.State, c.Deadline = Stopping, now.Add(delay+p.stopGrace)
			if delay > 0 {
				c.Due = now.Add(delay)
			} else {
				actions = append(actions, childAction{terminate, c})
			}
		case c.Cleaning:
			// The child has no process, but its nodes are still being deleted. recordServerDeregistered drops it
			// afterwards.
			c.State = Stopping
		default:
			actions = append(actions, p.dropChild(c)...)
		}
	}
	return actions
}

// stopChildAndLeaveCluster stops the child c and makes it leave its cluster for good.
func (p *childScheduler) stopChildAndLeaveCluster(c *child, now time.Time) []childAction {
	c.Leaves = true
	actions := p.stop(func(other *child) bool { return other == c }, now)
	for i := range actions {
		if actions[i].kind == terminate {
			actions[i].kind = retire
			if c.Wanted {
				c.Deadline = now.Add(handoverGrace)
			}
		}
	}
	return actions
}

// restart stops a child's process and starts it again. A child without a process is
// started at once.
func (p *childScheduler) restart(c *child, now time.Time) []childAction {
	switch {
	case c.State == Stopping:
		c.Again = true
	case c.PID != 0:
		c.State, c.Again, c.Deadline = Stopping, true, now.Add(p.stopGrace)
		return []childAction{{terminate, c}}
	case c.Cleaning:
		c.State, c.Again = Stopping, true
	default:
		p.resetAndScheduleStart(c, now)
	}
	return nil
}

// adopt takes over c from the previous agent. alive says whether its process is running.
func (p *childScheduler) adopt(c *child, alive bool, now time.Time) []childAction {
	p.ports.markUsed(c.Port)
	p.children = append(p.children, c)
	c.Adopted = true

	// The start time is missing if the previous agent was killed before it could record it.
	if c.Started.IsZero() {
		c.Started = now
	}
	c.makeTimesMonotonic(now)

	switch {
	case alive && c.State == Stopping:
		c.Deadline = now.Add(p.stopGrace)
		return []childAction{{terminate, c}}
	case alive:
		c.State = Running
		return nil
	case c.State == Failed:
		return nil
	case c.State != Stopping:
		c.State = Running
	}
	return p.recordExit(c, exitInfo{text: "ended while there was no agent"}, now)
}

// makeTimesMonotonic converts the wall-clock times that c has from a state file to monotonic times. Times in the future
// are replaced by now, because the wall clock may have been ahead when they were written.
func (c *child) makeTimesMonotonic(now time.Time) {
	c.Started = clock.Anchor(c.Started, now)
	for i, t := range c.Crashes {
		c.Crashes[i] = clock.Anchor(t, now)
	}
}

// resumeChild adds c to p.children, and schedules its immediate start. c is a child of the previous agent whose process
// ended when that agent did.
func (p *childScheduler) resumeChild(c *child, now time.Time) {
	p.ports.markUsed(c.Port)
	p.children = append(p.children, c)
	c.PID, c.StartTime = 0, 0
	p.resetAndScheduleStart(c, now)
}

// dropChild removes c from p.children, and frees its port. It returns the action that disposes of the child's files.
func (p *childScheduler) dropChild(c *child) []childAction {
	p.children = slices.DeleteFunc(p.children, func(other *child) bool { return other == c })
	p.ports.returnPort(c.Port)
	p.ports.recordLastAssignment(lastPortAssignment{c.Program, c.Name, c.Port, c.Leaves})
	return []childAction{{releaseFiles, c}}
}

// find returns the child whose ip_port is id, or nil.
func (p *childScheduler) find(id string) *child {
	for _, c := range p.children {
		if c.id() == id {
			return c
		}
	}
	return nil
}

// list returns all children.
func (p *childScheduler) list() []Child {
	list := make([]Child, 0, len(p.children))
	for _, c := range p.children {
		list = append(list, Child{
			Program: c.Program, Type: c.Type, Name: c.Name, ID: c.id(), Port: c.Port, PID: c.PID,
			State: c.State, Restarts: max(c.Restarts, 0), Started: c.Started, Adopted: c.Adopted,
			Error: c.Error, Output: strings.Join(c.Output, "\n"),
		})
	}
	return list
}
