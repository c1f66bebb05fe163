package machines

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// machineFault is a column of the table.
type machineFault struct {
	name  string
	begin func(*degradable, *harness.Machine) (repair func())
	// absent is set if the machine loses its sessions. Otherwise, its gateway still answers.
	absent bool
}

var (
	hungDisk    = machineFault{"a hung disk", (*degradable).hangDisk, false}
	closedPorts = machineFault{"closed ports", (*degradable).closePorts, false}
	noPower     = machineFault{"no power", (*degradable).powerOff, true}
	frozen      = machineFault{"a freeze", (*degradable).freeze, true}
)

// command is a step for one model. It must succeed, and updates what the model should have.
type command struct {
	name string
	run  func(*operated)
}

// commandRound is a row of the table: commands that follow each other during one fault.
type commandRound struct {
	name                  string
	before, during, after []command
	// unnoticed is set if the first command does not wait until the cluster has noticed the fault.
	unnoticed bool
	// removes is set if the machine is removed in the end, instead of being repaired.
	removes bool
}

var commandRounds = []commandRound{
	{
		name:   "restarts",
		before: []command{try},
		during: []command{promote, stopTrial, export, update, rollBackToFile},
	},
	{
		name:   "data",
		before: []command{save},
		during: []command{save, load, backUp, clearModel, undo, loadBackup},
		after:  []command{load}, // the repaired machine has the earlier save
	},
	{
		name:   "sizes",
		during: []command{scaleTo(4), scaleTo(2), scaleTo(1), scaleTo(3)},
	},
	{
		name:      "surprises",
		during:    []command{update, update},
		unnoticed: true,
	},
	{
		name:    "ends",
		before:  []command{createTwin},
		during:  []command{deleteTwin},
		removes: true,
	},
}

// Commands succeed while one of three machines is faulty. After each, the models learn through every gateway, and have
// exactly the data that the commands should leave. This is a sample of TestTortureCommands.
func TestCommandsDuringFaults(t *testing.T) {
	need.System(t)
	withOperator(t, func(o *operator) {
		o.play(commandRound{name: "data", before: []command{save}, during: []command{save, backUp}, after: []command{load}}, closedPorts)
		if need.Thorough() {
			o.play(commandRound{name: "ends", during: []command{update}, removes: true}, hungDisk)
		}
	})
}

// An idle process makes no request by which it could notice that its member of etcd no longer applies changes.
func TestAgentsLeaveAMemberWhoseDiskHangs(t *testing.T) {
	need.System(t)
	onEmptyDegradable(t, []string{"--plain=" + harness.OutsideIP + "/32=admin"}, func(d *degradable) {
		d.awaitHealth()
		victim := d.besides(d.leader())[0]
		for _, m := range d.machines {
			d.useMember(m, victim)
		}

		defer d.hangDisk(victim)()
		d.besides(victim)[0].Run(t, "jubatus", "model", "create", "first", "--type", "classifier", "--servers", "3")
	})
}

// Every round meets every fault. A cluster runs all rounds, each with the next fault.
func TestTortureCommands(t *testing.T) {
	need.Torture(t)
	faults := []machineFault{hungDisk, closedPorts, noPower, frozen}
	for first := range faults {
		t.Run(fmt.Sprint("first=", first), func(t *testing.T) {
			withOperator(t, func(o *operator) {
				for i, round := range commandRounds {
					o.play(round, faults[(first+i)%len(faults)])
				}
			})
		})
	}
}

// play runs a round.
func (o *operator) play(round commandRound, fault machineFault) {
	o.note("the round %q with %s", round.name, fault.name)
	o.awaitRepair()
	o.runAll(round.before)
	for _, m := range o.models {
		m.awaitSharing()
	}

	// The first machine by name plans changes and keeps versions. etcd's leader is spared, so that no other session ends.
	o.victim, o.fault = o.besides(o.leader())[0], fault
	o.note("%s has %s", o.victim.IP, fault.name)
	repair := fault.begin(o.degradable, o.victim)
	if !round.unnoticed {
		o.awaitNotice()
	}
	o.runAll(round.during)

	if round.removes {
		o.removeVictim()
		repair() // so that its processes can be killed
		return
	}

	o.note("repair")
	repair()
	o.victim = nil
	o.awaitRepair()
	for _, m := range o.models {
		m.settle()
		m.verify()
	}
	o.runAll(round.after)
}

// runAll runs each command for all models.
func (o *operator) runAll(commands []command) {
	for _, c := range commands {
		for _, m := range o.models {
			o.note("%s: %s", m.Type, c.name)
			c.run(m)
			m.learn()
			m.verify()
		}
	}
}

var giveUp = regexp.MustCompile(`jubatus (machine remove --gone \S+)\n$`)

// removeVictim removes the faulty machine. The command may refuse only if that can have data which the others lack.
func (o *operator) removeVictim() {
	o.note("remove")
	out, err := o.attempt("machine", "remove", "--yes", o.victim.IP)
	if err != nil {
		step := giveUp.FindStringSubmatch(out)
		mayHaveData := o.fault.absent || slices.ContainsFunc(o.models, (*operated).hasUnshared)
		if step == nil || !mayHaveData {
			o.Fatalf("the machine is not removed: %v\n%s", err, out)
		}
		if list := o.must("machine", "list"); strings.Contains(list, "being removed") {
			o.Fatalf("the refusal has changed something:\n%s", list)
		}

		o.note("%s", step[1])
		o.must(append(strings.Fields(step[1]), "--yes")...)
	}
	if list := o.must("machine", "list"); strings.Contains(list, o.victim.IP) {
		o.Fatalf("the machine is still listed:\n%s", list)
	}

	o.machines = o.besides(o.victim)
	o.victim = nil
	for _, m := range o.models {
		m.learn()
		m.verify()
	}
}

var (
	save = command{"save", func(m *operated) {
		m.mustCall("save", "nightly")
		m.remember("save")
	}}
	load = command{"load", func(m *operated) {
		m.mustCall("load", "nightly")
		m.returnTo("save")
	}}
	clearModel = command{"clear", func(m *operated) {
		m.remember("version")
		m.mustCall("clear")
		m.empty()
	}}
	undo = command{"rollback to the last version", func(m *operated) {
		m.must("model", "rollback", m.Type, "--yes", "--to", m.versionBefore("clear"))
		m.returnTo("version")
	}}

	backUp = command{"backup", func(m *operated) {
		m.must("cluster", "backup", m.file(".tar"), m.Type+"/"+m.Type)
		m.remember("backup")
	}}
	loadBackup = command{"load of a backup", func(m *operated) {
		m.must("cluster", "load", m.file(".tar"), m.Type+"/"+m.Type)
		m.returnTo("backup")
	}}
	export = command{"export", func(m *operated) {
		m.must("model", "export", m.Type, m.file(".jubatus"))
		m.remember("export")
	}}
	rollBackToFile = command{"rollback to a file", func(m *operated) {
		m.must("model", "rollback", m.Type, "--yes", "--to", m.file(".jubatus"))
		m.returnTo("export")
	}}

	update = command{"update", func(m *operated) {
		out := m.must("model", "update", m.Type, "--yes", "--config", m.nextConfig())
		if !strings.Contains(out, "keeps what it has learned") {
			m.empty()
		}
	}}

	try = forTrials("try", func(m *operated) {
		export.run(m)
		m.must("model", "try", m.Type, "--from", m.file(".jubatus"))
	})
	promote   = forTrials("promote", func(m *operated) { m.must("model", "promote", m.Type, "--yes") })
	stopTrial = forTrials("end of the trial", func(m *operated) { m.must("model", "try", m.Type, "--stop") })

	createTwin = command{"create", func(m *operated) {
		m.must("model", "create", "twin-"+m.Type, "--type", m.Type, "--servers", "3", "--config", m.nextConfig())
	}}
	deleteTwin = command{"delete", func(m *operated) {
		m.must("model", "delete", "twin-"+m.Type, "--yes")
		if list := m.must("model", "list"); strings.Contains(list, "twin-"+m.Type) {
			m.Fatalf("the model is still listed:\n%s", list)
		}
	}}
)

// forTrials returns a command that leaves out the graph, which cannot have a challenger.
func forTrials(name string, run func(*operated)) command {
	return command{name, func(m *operated) {
		if m.Type != "graph" {
			run(m)
		}
	}}
}

func scaleTo(n int) command {
	return command{fmt.Sprint("scale to ", n), func(m *operated) { m.must("model", "scale", m.Type, fmt.Sprint(n)) }}
}
