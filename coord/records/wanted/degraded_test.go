package wanted

import (
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
)

func TestStalledMachines(t *testing.T) {
	for _, test := range []struct{ machines, hung, want string }{
		{"abc", "", "abc"},
		{"abc", "a", "bcA"},
		{"ab", "a", "bA"},
		{"abc", "ab", "abc"},
		{"a", "a", "a"},
	} {
		var machines []Machine
		var reports health.Reports
		for _, name := range test.machines {
			machines = append(machines, Machine{Name: string(name)})
		}
		for _, name := range test.hung {
			reports = append(reports, health.Report{Machine: string(name), Disk: health.Hung})
		}

		got := "" // stalled ones in capitals
		for _, m := range ByHealth(machines, reports) {
			if m.Stalled {
				m.Name = strings.ToUpper(m.Name)
			}
			got += m.Name
		}
		if got != test.want {
			t.Errorf("%s, of which %q hang: got %s, want %s", test.machines, test.hung, got, test.want)
		}
	}
}

// The first machine plans the changes, so one with a withdrawn server or a hung disk comes last.
func TestMachinesByHealth(t *testing.T) {
	for _, report := range []health.Report{{Machine: "a", Disk: health.Hung}, {Machine: "a", Type: "stat", Name: "m", Withdrawn: "a fault"}} {
		c, ctx := openFake(t), t.Context()
		succeed(t, coord.CreateDirs(ctx, c, coord.Root, machinesPath, health.Path))
		nodes := map[string][]byte{machinesPath + "/a": []byte("{}"), machinesPath + "/b": []byte("{}"), health.Path + "/10.0.0.1_9199": report.Text()}
		for path, text := range nodes {
			_, err := c.Create(ctx, path, text, coord.Ephemeral)
			succeed(t, err)
		}

		got, err := MachinesByHealth(ctx, c)
		succeed(t, err)
		if want := []Machine{{Name: "b"}, {Name: "a", Degraded: true, Stalled: report.Disk == health.Hung}}; !slices.Equal(got, want) {
			t.Errorf("after the report %s: got %+v, want %+v", report.Text(), got, want)
		}
	}
}
