package machines

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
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

func awaitModelOn(t testing.TB, m *harness.Machine, on ...*harness.Machine) {
	t.Helper()
	var hosts []string
	for _, other := range on {
		hosts = append(hosts, other.IP)
	}
	awaitModel(t, func() ([]byte, error) {
		return m.Command(t.Context(), "jubatus", "model", "list", "--format", "json").Output()
	}, hosts...)
}

// Five commands give a client a model on three machines. It keeps its rows when a machine is replaced,
// and when all get new addresses, which are those of IPv6.
func TestModelOnMachines(t *testing.T) {
	need.System(t)
	need.Shell(t)
	need.Tools(t, "sh", "python3")
	t.Parallel()
	if !harness.OwnNetwork(t) {
		return
	}
	x := harness.StartNetwork(t, 3)
	a, b, c := x.Machines[0], x.Machines[1], x.Machines[2]
	const lasting = "--certificate_lifetime=1h"
	var join []string
	for _, m := range x.Machines {
		join = m.Up(t, append(join, lasting)...)
	}
	a.Run(t, "jubatus", "model", "create", "films", "--type", "recommender")
	script := b.Run(t, "jubatus", "client", "films")
	client := x.Add(t)
	if out := client.Run(t, "sh", "-ec", script); strings.Count(out, "edition") != 2 {
		t.Fatalf("%s\nprints\n%s", script, out)
	}
	awaitModelOn(t, a, a, b, c)

	const rows = 60
	var updates, ids string
	for i := range rows {
		updates += fmt.Sprintf(`["user%d", {"dune": %d}]`+"\n", i, i+1)
		ids += fmt.Sprintf(`"user%d"`+"\n", i)
	}
	_, token, _ := strings.Cut(script, "JUBATUS_TOKEN=")
	send := func(to *harness.Machine, method, lines string) string {
		host := to.IP
		if strings.Contains(host, ":") {
			host = "[" + host + "]"
		}
		out, _ := client.Command(t.Context(), "curl", "--silent", "--show-error", "--cacert", "jubatus-tls/ca.crt", // the output has the error
			"--oauth2-bearer", strings.Fields(token)[0], "--header", "Content-Type: application/x-ndjson",
			"--data-binary", lines, "https://"+host+":9197/v1/films/"+method).CombinedOutput()
		return string(out)
	}
	if out := send(b, "update_row", updates); out != strings.Repeat("true\n", rows) {
		t.Fatal(out)
	}
	complete := func(m *harness.Machine) {
		t.Helper()
		poll.Until(t, m.IP+" answers with all rows", func() bool {
			out := send(m, "decode_row", ids)
			if strings.Contains(out, "{}") {
				t.Fatal("rows are missing:\n", out)
			}
			return strings.Count(out, `{"dune":`) == rows
		})
	}
	poll.Until(t, "three machines vote, and can admit others", func() bool {
		return len(a.Voters(t)) == 3 && b.HasKey() && c.HasKey()
	})

	a.Kill(t)
	d := x.Add(t)
	d.Up(t, append(join, lasting)...)
	awaitModelOn(t, b, b, c, d)
	complete(d)
	poll.Until(t, "the lost server is forgotten", func() bool {
		return b.Command(t.Context(), "jubatus", "cluster", "backup", "all.tar").Run() == nil
	})
	poll.Until(t, "the new machine votes", func() bool {
		voters := strings.Join(b.Voters(t), " ")
		return strings.Contains(voters, d.IP) && !strings.Contains(voters, a.IP)
	})

	if _, err := os.Stat("/proc/net/if_inet6"); err != nil {
		need.Missing(t, "the kernel has no IPv6")
	}
	for i, m := range []*harness.Machine{b, c, d, client} {
		m.Kill(t)
		m.IP = fmt.Sprint("fd00::", i+1)
		m.Run(t, "ip", "addr", "flush", "dev", m.Cable, "scope", "global")
		m.Run(t, "ip", "addr", "add", m.IP+"/64", "dev", m.Cable, "nodad")
	}
	for _, m := range []*harness.Machine{b, c, d} {
		m.StartUp(t, lasting, "--cluster=fd00::1,fd00::2,fd00::3")
	}
	awaitModelOn(t, b, b, c, d)
	complete(c)
}
