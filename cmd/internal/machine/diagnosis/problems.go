package diagnosis

import (
	"context"
	"errors"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// settleTime is how long a server must have a problem before it is reported. Servers that start
// or stop normally take less.
const settleTime = 4 * time.Second

const pollPeriod = 300 * time.Millisecond

// Problems returns the problems of all machines, and the lasting ones of all clusters.
func Problems(ctx context.Context, c coord.Coordinator, network Network) ([]ensemble.Problem, error) {
	limited, cancel := context.WithTimeout(ctx, recordLimit)
	defer cancel()
	problems, err := ensemble.Unhosted(limited, c)
	if err != nil {
		return nil, err
	}
	record, err := wanted.Read(limited, c)
	if err != nil {
		return problems, err
	}
	machines, err := wanted.Machines(limited, c)
	if err != nil {
		return problems, err
	}
	problems = append(problems, diagnoseMachines(record, machines)...)
	locks, err := lockProblems(limited, c)
	if err != nil {
		return problems, err
	}
	problems = append(problems, locks...)
	findings, err := lasting(ctx, func(ctx context.Context) ([]finding, error) {
		clusters, err := Observe(ctx, c, network, "")
		if err != nil {
			return nil, err
		}
		if err := addConfigs(ctx, c, clusters); err != nil {
			return nil, err
		}
		return diagnose(clusters), nil
	})
	for _, f := range findings {
		problems = append(problems, f.Problem)
	}
	return problems, err
}

// addConfigs adds the stored configurations to some observations.
func addConfigs(ctx context.Context, c coord.Coordinator, clusters []Observation) error {
	ctx, cancel := context.WithTimeout(ctx, recordLimit)
	defer cancel()
	tree, err := coord.Snapshot(ctx, c, []string{coord.Configs}, nil)
	if err != nil {
		return err
	}

	for i, o := range clusters {
		clusters[i].config, err = coord.ReadConfig(ctx, tree, o.Cluster.Type, o.Cluster.Name)
		if err != nil && !errors.Is(err, coord.ErrNoNode) {
			return err
		}
	}
	return nil
}

// lasting repeats a search for settleTime. It returns the last findings about the subjects that had a finding in
// every search, and returns early once there are none.
func lasting(ctx context.Context, search func(context.Context) ([]finding, error)) ([]finding, error) {
	deadline := time.Now().Add(settleTime)
	findings, err := search(ctx)
	for err == nil && len(findings) > 0 && time.Now().Before(deadline) {
		if !wait.Sleep(ctx, pollPeriod) {
			return nil, ctx.Err()
		}
		var later []finding
		later, err = search(ctx)
		findings = recurring(findings, later)
	}
	return findings, err
}
