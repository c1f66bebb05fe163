package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wanted"
)

// settleTime is how long a server must have a problem before it is reported. Servers that start
// or stop normally take less.
const settleTime = 4 * time.Second

func (r *run) check() error {
	s := r.look()
	problems := r.certificates(s) // first, because they can be why slots do not answer
	switch {
	case r.external(s):
		problems = slices.Concat(problems, r.checkExternal(), r.servers())
	case s.Ensemble != nil && s.Ensemble.Open:
		problems = slices.Concat(problems, s.Check(), r.servers())
	default:
		problems = append(problems, s.Check()...)
	}
	if len(problems) == 0 {
		_, err := fmt.Fprintln(r.out, "nothing is wrong")
		return err
	}
	for _, p := range problems {
		if _, err := fmt.Fprint(r.out, activity.VisibleLines(fmt.Sprintf("%s\n    %s\n", p.What, p.Do), 1000)); err != nil {
			return err
		}
	}
	return cli.Exit("", 1)
}

// servers returns the problems of the processes of all clusters.
func (r *run) servers() (problems []member.Problem) {
	var findings []finding
	err := r.withCoordinator(func(c coord.Coordinator) (err error) {
		limited, cancel := context.WithTimeout(r.ctx, recordLimit)
		defer cancel()
		if problems, err = member.Unhosted(limited, c); err != nil {
			return err
		}
		machines, err := wanted.Machines(limited, c)
		if err != nil {
			return err
		}
		problems = append(problems, diagnoseMachines(machines)...)
		findings, err = lasting(r.ctx, func(ctx context.Context) ([]finding, error) {
			clusters, err := observe(ctx, c, statusClient(r.config.TLS))
			return diagnose(clusters), err
		})
		return err
	})
	for _, f := range findings {
		problems = append(problems, f.Problem)
	}
	if err != nil {
		problems = append(problems, member.Problem{
			What: "the servers could not be checked: " + err.Error(),
			Do:   "repair the coordination service if it has a problem, and check again",
		})
	}
	return problems
}

// lasting repeats a search for settleTime, and returns the last findings about the subjects that
// had one every time. It returns as soon as there are none.
func lasting(ctx context.Context, search func(context.Context) ([]finding, error)) ([]finding, error) {
	deadline := time.Now().Add(settleTime)
	findings, err := search(ctx)
	for err == nil && len(findings) > 0 && time.Now().Before(deadline) {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(pollPeriod):
		}
		var later []finding
		later, err = search(ctx)
		findings = recurring(findings, later)
	}
	return findings, err
}
