package deploy

import (
	"regexp"
	"strings"
	"testing"
)

// installPackage installs the package of the directory current or previous.
func (m *machine) installPackage(t *testing.T, dir string) {
	t.Helper()
	m.shell.run(t, "dpkg", "--install", dir+"/jubatus.deb")
}

func (m *machine) configure(t *testing.T, options string) {
	t.Helper()
	m.write(t, "/etc/default/jubatus", "JUBATUS_OPTIONS=--http_hosts node "+options)
}

// awaitReady waits until the next machine may be restarted.
func (m *machine) awaitReady(t *testing.T) {
	t.Helper()
	await(t, func() error { return m.shell.try("jubatus", "health", "localhost:9198") })
}

// startCluster follows docs/deploy/README.md on three machines.
func startCluster(t *testing.T, dir string) ([]*machine, *workload) {
	t.Helper()
	needPlatform(t, "systemd")
	all := []*machine{newMachine(t), newMachine(t), newMachine(t)}
	join := ""
	for _, m := range all {
		m.installPackage(t, dir)
		m.configure(t, join)
		m.shell.run(t, "systemctl", "enable", "--now", "jubatus")
		join = regexp.MustCompile(`--join \S+`).FindString(m.shell.run(t, "jubatus", "cert", "token"))
	}
	jubatus := all[0].shell.with("jubatus")
	await(t, func() error { return jubatus.try("cluster", "check") })
	return all, newWorkload(t, jubatus, balance(t, all))
}

// expectNoFailure requires that no unit has failed or was killed by systemd, and that its sandbox has refused nothing.
func expectNoFailure(t *testing.T, all []*machine) {
	t.Helper()
	failure := regexp.MustCompile(`.*(Failed with result|Killing process|crashed|not permitted|permission denied|read-only file system).*`)
	for _, m := range all {
		if lines := failure.FindAllString(m.journal(t), 5); lines != nil {
			t.Errorf("%s:\n%s", m.name, strings.Join(lines, "\n"))
		}
	}
}

func TestUnit(t *testing.T) {
	all, w := startCluster(t, current)
	ordinary := all[0].shell.with("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "jubatus")
	ordinary.refuses(t, "another account", "call", "localhost:9197", "mail", "get_status")
	ordinary.run(t, "health", "localhost:9197")
	if journal := all[0].journal(t); strings.Contains(journal, "--join") {
		t.Errorf("the journal has an invitation:\n%s", journal)
	}

	w.during(t, "keep a version and back up as root", allCalls, func(t *testing.T) {
		w.jubatus.run(t, "model", "export", "mail", "/root/mail.jubatus")
		w.jubatus.run(t, "model", "create", "copy", "--from", "/root/mail.jubatus")
		w.jubatus.run(t, "cluster", "backup", "/root/cluster.tar")
	})
	w.during(t, "reboot each machine", allCalls, func(t *testing.T) {
		for _, m := range all {
			m.reboot(t)
			m.awaitReady(t)
		}
	})
	w.during(t, "remove the package and install it again", allCalls, func(t *testing.T) {
		m := all[1]
		m.shell.run(t, "dpkg", "--remove", "jubatus")
		m.shell.refuses(t, "inactive", "systemctl", "is-active", "jubatus")
		m.installPackage(t, current)
		m.shell.run(t, "systemctl", "enable", "--now", "jubatus")
		m.awaitReady(t)
	})
	w.during(t, "kill and boot all machines", outage, func(t *testing.T) {
		for _, m := range all {
			m.kill()
		}
		for _, m := range all {
			m.boot(t)
		}
	})
	expectNoFailure(t, all)
	w.during(t, "kill an agent", outage, func(t *testing.T) {
		all[2].shell.run(t, "systemctl", "kill", "--kill-whom=main", "--signal=KILL", "jubatus")
		all[2].awaitReady(t)
	})
	w.during(t, "kill all processes of each machine", outage, func(t *testing.T) {
		for _, m := range all {
			m.shell.run(t, "systemctl", "kill", "--signal=KILL", "jubatus")
			m.awaitReady(t)

			// The sessions of the killed servers have not expired yet. Their successors have the ports after the agent's.
			m.shell.run(t, "jubatus", "health", "localhost:9199")
			m.shell.run(t, "jubatus", "health", "localhost:9200")
		}
	})
}

func TestUnitUpgrade(t *testing.T) {
	all, w := startCluster(t, previous)
	w.during(t, "upgrade each machine", allCalls, func(t *testing.T) {
		for _, m := range all {
			m.installPackage(t, current)
			m.shell.run(t, "systemctl", "restart", "jubatus")
			m.awaitReady(t)
		}
	})
	expectNoFailure(t, all)
}
