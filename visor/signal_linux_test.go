package visor

import "testing"

// Only a server that is stopped alone leaves its cluster. All others are expected back.
func TestStopSignals(t *testing.T) {
	for name, test := range map[string]struct {
		stop func(m *machine, c Child)
		want string
	}{
		"one server": {func(m *machine, c Child) { m.call(MethodStopServer, AppendServer(nil, c.ID)) }, "terminated"},
		"restart":    {func(m *machine, c Child) { m.call(MethodRestartServer, AppendServer(nil, c.ID)) }, "interrupt"},
		"cluster":    {func(m *machine, c Child) { m.stopAll(c.Name) }, "interrupt"},
		"agent":      {func(m *machine, _ Child) { m.end() }, "interrupt"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t, settings{})
			m.start("signals", 1)
			c := m.child()
			served(t, c.Port)
			test.stop(m, c)
			if !m.log.has("caught " + test.want) {
				t.Errorf("the server has not logged the signal %q", test.want)
			}
		})
	}
}
