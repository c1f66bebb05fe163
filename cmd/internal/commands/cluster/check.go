package cluster

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/command"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/activity"
)

func (r *run) check(*location) error {
	s := r.look()
	if s.Ensemble != nil && len(s.Answers) < len(s.Asked) {
		s = r.look() // a busy member may miss one request, and Look repeats none once it has found a majority
	}

	problems := r.certificates(s) // first, because they can be why slots do not answer
	external := r.external(s)
	if external {
		problems = append(problems, r.checkExternal()...)
	} else {
		problems = append(problems, s.Check()...)
	}

	var risks []activity.Risk
	if external || s.Ensemble != nil && s.Ensemble.Open {
		var ofServers []member.Problem
		ofServers, risks = r.servers(s)
		problems = append(problems, ofServers...)
	}

	if _, err := fmt.Fprint(r.out, checkReport(problems, risks)); err != nil {
		return err
	}
	if len(problems) > 0 {
		return command.Exit(1)
	}
	return nil
}

// checkReport returns the output of check. Warnings come last, because scripts read the first line.
func checkReport(problems []member.Problem, risks []activity.Risk) string {
	var text strings.Builder
	add := func(what, remedy string) {
		text.WriteString(activity.VisibleLines(fmt.Sprintf("%s\n    %s\n", what, remedy), 1000))
	}

	if len(problems) == 0 {
		text.WriteString("nothing is wrong\n")
	}
	for _, p := range problems {
		add(p.What, p.Do)
	}
	for _, risk := range risks {
		add("warning: "+risk.What, risk.Remedy)
	}
	return text.String()
}

// servers returns the problems of the processes of all clusters, and the warnings.
func (r *run) servers(s *member.Survey) (problems []member.Problem, risks []activity.Risk) {
	err := r.withCoordinator(func(c coord.Coordinator) (err error) {
		// Both wait some seconds for a server that does not answer.
		var probes diagnosis.Probes
		var probing sync.WaitGroup
		probing.Go(func() { probes = diagnosis.Probe(r.ctx, c, r.network()) })
		problems, err = diagnosis.Problems(r.ctx, c, r.network())
		probing.Wait()
		if err != nil {
			return err
		}

		if risks, err = diagnosis.Risks(r.ctx, c, s, probes); err != nil {
			return err
		}

		credentials, err := diagnosis.Credentials(r.ctx, c)
		if err != nil {
			return err
		}
		risks = append(risks, diagnosis.ExpiryRisks(credentials, time.Now())...)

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
	return problems, risks
}
