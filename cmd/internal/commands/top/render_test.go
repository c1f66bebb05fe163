package top

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

func server(addr, state string) overview.Process {
	return overview.Process{Addr: addr, Kind: activity.Server, State: state, Metrics: activity.Metrics{Active: true}}
}

func TestHeadline(t *testing.T) {
	etcd := func(states ...string) *activity.Ensemble {
		e := &activity.Ensemble{Kind: "etcd", Needed: len(states)/2 + 1}
		for _, s := range states {
			e.Members = append(e.Members, activity.EnsembleMember{State: s})
		}
		return e
	}
	up, away := overview.Up, overview.Away
	for _, test := range []struct {
		want      string
		bad       bool
		ensemble  *activity.Ensemble
		processes []overview.Process
	}{
		{"All well", false, etcd("leads"), []overview.Process{server("a:1", up), server("b:1", up)}},
		{"All well", false, etcd("leads", "follows", "away"), []overview.Process{server("a:1", up)}},
		{"Coordination needs attention", true, &activity.Ensemble{Problem: "b is catching up"}, []overview.Process{server("a:1", up)}},
		{"b does not answer", true, etcd("leads"), []overview.Process{server("a:1", up), server("b:1", away)}},
		{"a:2 does not answer", true, etcd("leads"), []overview.Process{server("a:1", up), server("a:2", away)}},
		{"a, b and c do not answer", true, nil, []overview.Process{server("a:1", away), server("b:1", away), server("c:1", away)}},
		{"Nothing is shared", true, etcd("away", "away", "follows"), []overview.Process{server("a:1", up)}},
		{"The proxy c:1 does not answer", true, nil, []overview.Process{server("a:1", up), {Addr: "c:1", Kind: activity.Proxy, State: away}}},
		{"One server, on its own", false, nil, []overview.Process{server("a:1", up)}},
		{"No servers yet", false, etcd("leads"), nil},
	} {
		title, detail, bad := headline(&overview.View{Processes: test.processes, Ensemble: test.ensemble})
		if title != test.want || bad != test.bad || detail == "" {
			t.Errorf("%q, %q, %v; want %q", title, detail, bad, test.want)
		}
	}
	for _, state := range []string{up, away} {
		v := &overview.View{Processes: []overview.Process{server("a:1", state)}, Problem: "no space"}
		if _, detail, bad := headline(v); !bad || !strings.Contains(detail, v.Problem) {
			t.Errorf("with a server that is %s: %q, %v", state, detail, bad)
		}
	}
}

// crowded is a view with much to show, and with text that attacks terminals.
func crowded() *overview.View {
	attack := "\x1b[2J\u009b31m日本語" + strings.Repeat("long ", 100)
	v := &overview.View{
		Now: 1000, Cluster: activity.Cluster{Type: attack, Name: attack},
		Rounds:   []overview.Round{{Version: 1 << 60, Bytes: 1 << 50, Examples: 1 << 60}},
		Ensemble: &activity.Ensemble{Kind: attack, Members: []activity.EnsembleMember{{Addr: attack, State: attack}, {Addr: "a", State: "away"}}},
	}
	for range 30 {
		p := server("255.255.255.255:65535", overview.Up)
		p.Calls, p.P50, p.P99, p.CPU, p.Memory, p.Unshared, p.Mixed = 123456, 12.3, 99.9, 9.99, 999e9, 999999, 1
		v.Processes = append(v.Processes, p)
		v.Log = append(v.Log, overview.Line{Addr: attack, Line: activity.Line{Text: attack, Level: attack}})
	}
	gone := server(attack, overview.Away)
	gone.Error = attack
	agent := overview.Process{Addr: attack, Kind: activity.Agent, State: overview.Up}
	agent.Children = []activity.Child{{Server: attack, Addr: attack, State: attack}}
	v.Processes = append([]overview.Process{gone, agent, {Kind: attack, Addr: attack, State: attack}}, v.Processes...)
	return v
}

// Every line fits the terminal, and nothing in it controls the terminal.
func TestRenderFits(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {20, 5}, {300, 100}, {1, 1}, {0, 0}} {
		lines := render(crowded(), size[0], size[1])
		if size[1] > 0 && len(lines) > size[1] {
			t.Errorf("%d lines in a terminal of %v", len(lines), size)
		}
		for _, l := range lines {
			text := string(l.append(nil, false))
			if strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r >= 0x7f && r < 0xa0 }) {
				t.Fatalf("control characters in %q", text)
			}
			width := 0
			for _, r := range text {
				width += columns(r)
			}
			if size[0] > 0 && width > size[0] {
				t.Errorf("%d columns in a terminal of %v: %q", width, size, text)
			}
		}
	}
}

// In 80 columns, nothing of the table is cut off.
func TestRenderTable(t *testing.T) {
	p := server("255.255.255.255:65535", overview.Up)
	p.Calls, p.P50, p.P99, p.CPU, p.Memory, p.Unshared, p.Delay = 12345, 0.0123, 0.456, 0.12, 183e6, 213, 9
	other := server("10.0.0.1:9199", overview.Up)
	other.Unshared = 426
	lines := render(&overview.View{
		Now: 1000, Cluster: activity.Cluster{Type: "classifier", Name: "news"}, Processes: []overview.Process{p, other},
	}, 80, 24)
	for i, want := range map[int]string{
		3: "classifier/news       CALLS/S     P50     P99  DELAY        UNSHARED MEMORY  CPU",
		4: "255.255.255.255:65535   12345   12 ms  456 ms    9 s ████        213 183 MB  12%",
		5: "10.0.0.1:9199               0       -       -      - ████████    426   0 kB   0%",
	} {
		if got := string(lines[i].append(nil, false)); got != want {
			t.Errorf("line %d:\n%s, want\n%s", i, got, want)
		}
	}
}

func TestExplanations(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() { // closes all connections, as servers without HTTP do
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			io.ReadFull(conn, make([]byte, 10)) //nolint:errcheck // it is closed anyway
			conn.Close()
		}
	}()
	answer := func(status int, text string) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			io.WriteString(w, text) //nolint:errcheck // the test fails then
		}))
		t.Cleanup(s.Close)
		return s.Listener.Addr().String()
	}
	for addr, want := range map[string]string{
		"127.0.0.1:1":       "no process answers at",
		l.Addr().String():   "does not answer HTTP; was it started with --no_http?",
		answer(404, "none"): "is it an older version?",
		answer(404, `{"error":{"code":"no_cluster","message":"there is no such cluster"}}`): "there is no such cluster",
		answer(200, "{"): "is invalid",
		"a b":            "is not an address",
	} {
		if _, _, err := (source{server: connect.Server{Addr: addr}, client: newClient(connect.Server{})}).get(context.Background()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", addr, err, want)
		}
	}
}

func TestWarningsFitTheTerminal(t *testing.T) {
	v := &overview.View{Risks: []activity.Risk{{What: "the failure of the machine a would lose \x1b[2Jmail", Remedy: "add a server"}}}
	var out []byte
	for _, l := range render(v, 40, 24) {
		out = append(l.append(out, false), '\n')
	}

	want := "Warning: the failure of the machine a\nwould lose " + clean("\x1b") + "[2Jmail\nRemedy: add a server\n"
	if !strings.Contains(string(out), want) {
		t.Errorf("got\n%s\nwant\n%s", out, want)
	}
}

func TestFaultsAreInTheHeadline(t *testing.T) {
	mail, shop := activity.Cluster{Type: "classifier", Name: "mail"}, activity.Cluster{Type: "recommender", Name: "shop"}
	for risk, want := range map[activity.Risk]bool{
		{Cluster: mail, Cost: activity.CostFault, What: "a link"}:        true,
		{Cost: activity.CostFault, What: "a clock"}:                      true,
		{Cluster: shop, Cost: activity.CostFault, What: "another model"}: false,
		{Cluster: mail, Cost: activity.CostModel, What: "a single copy"}: false,
	} {
		_, detail, bad := headline(&overview.View{Cluster: mail, Risks: []activity.Risk{risk}})
		if bad != want || (detail == risk.What) != want {
			t.Errorf("%s: got %q, %v", risk.What, detail, bad)
		}
	}
}

func TestTheLearningServerIsNamed(t *testing.T) {
	v := &overview.View{Processes: []overview.Process{server("a:1", overview.Up), server("b:1", overview.Up)}}
	v.Processes[1].Learning = true
	var screen []byte
	for _, l := range render(v, 0, 0) {
		screen = append(l.append(screen, false), '\n')
	}
	if !strings.Contains(string(screen), "\nLearning      b:1\n") {
		t.Errorf("the screen is\n%s", screen)
	}
}
