package integration

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
)

// listed is a line of "jubatus model list".
type listed struct {
	Name, State string
	Servers     []string
}

// awaitModel waits until the only model is ready on these hosts. list runs "jubatus model list --format json".
func awaitModel(t testing.TB, list func() ([]byte, error), hosts ...string) {
	t.Helper()
	var all []listed
	defer func() {
		if t.Failed() {
			t.Log(all)
		}
	}()
	poll.Until(t, fmt.Sprint("the model is ready on ", hosts), func() bool {
		out, err := list()
		return err == nil && json.Unmarshal(out, &all) == nil && len(all) == 1 && all[0].State == "ready" && len(all[0].Servers) == len(hosts) &&
			!slices.ContainsFunc(hosts, func(host string) bool { return !strings.Contains(strings.Join(all[0].Servers, " "), host) })
	})
}

func (m *machine) awaitModel(t testing.TB, on ...*machine) {
	t.Helper()
	var hosts []string
	for _, other := range on {
		hosts = append(hosts, other.ip)
	}
	awaitModel(t, func() ([]byte, error) {
		return m.command(t.Context(), "jubatus", "model", "list", "--format", "json").Output()
	}, hosts...)
}

// Five commands give a client a model on three machines. It keeps its rows when a machine is replaced,
// and when all get new addresses, which are those of IPv6.
func TestModelOnMachines(t *testing.T) {
	need.System(t)
	need.Shell(t)
	need.Tools(t, "sh", "python3")
	t.Parallel()
	if !ownNetwork(t) {
		return
	}
	x := startNetwork(t, 3)
	a, b, c := x.machines[0], x.machines[1], x.machines[2]
	const lasting = "--certificate_lifetime=1h"
	var join []string
	for _, m := range x.machines {
		join = m.up(t, append(join, lasting)...)
	}
	a.run(t, "jubatus", "model", "create", "films", "--type", "recommender")
	script := b.run(t, "jubatus", "client", "films")
	client := x.add(t)
	if out := client.run(t, "sh", "-ec", script); strings.Count(out, "edition") != 2 {
		t.Fatalf("%s\nprints\n%s", script, out)
	}
	a.awaitModel(t, a, b, c)

	const rows = 60
	var updates, ids string
	for i := range rows {
		updates += fmt.Sprintf(`["user%d", {"dune": %d}]`+"\n", i, i+1)
		ids += fmt.Sprintf(`"user%d"`+"\n", i)
	}
	_, token, _ := strings.Cut(script, "JUBATUS_TOKEN=")
	send := func(to *machine, method, lines string) string {
		host := to.ip
		if strings.Contains(host, ":") {
			host = "[" + host + "]"
		}
		out, _ := client.command(t.Context(), "curl", "--silent", "--show-error", "--cacert", "jubatus-tls/ca.crt", // the output has the error
			"--oauth2-bearer", strings.Fields(token)[0], "--header", "Content-Type: application/x-ndjson",
			"--data-binary", lines, "https://"+host+":9197/v1/films/"+method).CombinedOutput()
		return string(out)
	}
	if out := send(b, "update_row", updates); out != strings.Repeat("true\n", rows) {
		t.Fatal(out)
	}
	complete := func(m *machine) {
		t.Helper()
		poll.Until(t, m.ip+" answers with all rows", func() bool {
			out := send(m, "decode_row", ids)
			if strings.Contains(out, "{}") {
				t.Fatal("rows are missing:\n", out)
			}
			return strings.Count(out, `{"dune":`) == rows
		})
	}
	poll.Until(t, "three machines vote, and can admit others", func() bool {
		return len(a.voters(t)) == 3 && b.hasKey() && c.hasKey()
	})

	a.kill(t)
	d := x.add(t)
	d.up(t, append(join, lasting)...)
	b.awaitModel(t, b, c, d)
	complete(d)
	poll.Until(t, "the lost server is forgotten", func() bool {
		return b.command(t.Context(), "jubatus", "cluster", "backup", "all.tar").Run() == nil
	})
	poll.Until(t, "the new machine votes", func() bool {
		voters := strings.Join(b.voters(t), " ")
		return strings.Contains(voters, d.ip) && !strings.Contains(voters, a.ip)
	})

	if _, err := os.Stat("/proc/net/if_inet6"); err != nil {
		need.Missing(t, "the kernel has no IPv6")
	}
	for i, m := range []*machine{b, c, d, client} {
		m.kill(t)
		m.ip = fmt.Sprint("fd00::", i+1)
		m.run(t, "ip", "addr", "flush", "dev", m.cable, "scope", "global")
		m.run(t, "ip", "addr", "add", m.ip+"/64", "dev", m.cable, "nodad")
	}
	for _, m := range []*machine{b, c, d} {
		m.startUp(t, lasting, "--cluster=fd00::1,fd00::2,fd00::3")
	}
	b.awaitModel(t, b, c, d)
	complete(c)
}
