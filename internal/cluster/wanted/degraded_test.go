package wanted

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/cluster/health"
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
