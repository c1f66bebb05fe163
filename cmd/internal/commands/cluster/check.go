package cluster

import (
	"context"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/command"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/activity"
)

func (r *run) check() error {
	if err := r.find(); err != nil {
		return err
	}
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
	return command.Exit(1)
}

// servers returns the problems of the processes of all clusters.
func (r *run) servers() (problems []member.Problem) {
	err := r.withCoordinator(func(c coord.Coordinator) (err error) {
		if problems, err = diagnosis.Problems(r.ctx, c, r.network()); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(r.ctx, recordLimit)
		defer cancel()
		shortfalls, err := history.Client{Coordinator: c, Network: r.network()}.Problems(ctx)
		problems = append(problems, shortfalls...)
		return err
	})
	if err != nil {
		problems = append(problems, member.Problem{
			What: "the servers could not be checked: " + err.Error(),
			Do:   "repair the coordination service if it has a problem, and check again",
		})
	}
	return problems
}
