package backup

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/absent"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// A backup of ZooKeeper lacks the data of a stopped server only if the user accepts that. The report then says where they are.
func TestAbsentParts(t *testing.T) {
	const path = "/the/state/directory"
	for name, test := range map[string]struct {
		server          manifest.Server // that has recorded the path
		accept          bool
		saved, reported bool
	}{
		"the server runs":      {server: srvA, saved: true},
		"it has stopped":       {server: srvC},
		"its loss is accepted": {server: srvC, accept: true, saved: true, reported: true},
	} {
		onSite(t, func(x *site) {
			x.ZooKeeper = "10.0.0.1:2181"
			x.AcceptLoss = test.accept
			parts := absent.Store{Coordinator: x.coordinator, Type: x.cluster.Type, Name: x.cluster.Name}
			x.must(parts.Record(x.Context(), absent.Part{Server: test.server.Identity, Path: path}))

			report, err := x.backUp(x.cluster)
			_, missing := os.Stat(x.file)
			if (err == nil) != test.saved || errors.Is(missing, fs.ErrNotExist) == test.saved {
				x.Errorf("%s: the backup returns %v, and its file %v", name, err, missing)
			}
			if strings.Contains(report, path) != test.reported {
				x.Errorf("%s: the report is %q", name, report)
			}
		})
	}
}

// A backup cannot ask for servers without a model, for a model without servers, or for absurdly many.
func TestNumberOfServersInADeployment(t *testing.T) {
	for _, test := range []struct {
		models, servers int
		valid           bool
	}{{1, 3, true}, {0, 0, true}, {1, 0, false}, {0, 3, false}, {0, -1, false}, {1, maxServers + 1, false}} {
		c := Cluster{"graph", "x"}
		a := &Archive{
			models:      map[Cluster][]model{c: make([]model, test.models)},
			deployments: map[string]Deployment{c.String(): {Servers: test.servers}},
		}
		if _, err := a.Deployments(); (err == nil) != test.valid {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
