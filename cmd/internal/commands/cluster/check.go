package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/addresses"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/activity"
)

func (r *run) check(*location) error {
	s := r.look()
	if s.Ensemble != nil && len(s.Answers) < len(s.Asked) {
		s = r.look() // a busy member may miss one request, and Look does not retry once it has found a majority
	}

	problems := r.certificates(s) // first, because a bad certificate can be why a slot does not answer
	loss := r.lostAddress()
	external := r.external(s)
	if external {
		problems = append(problems, r.checkExternal()...)
	} else {
		problems = append(problems, checkEnsemble(s, loss)...)
	}

	var risks []activity.Risk
	if external || s.Ensemble != nil && s.Ensemble.Open {
		var ofServers []ensemble.Problem
		ofServers, risks = r.servers(s)
		problems = append(problems, ofServers...)
	}

	problems, risks = withLoss(loss, problems, risks)
	if r.cluster.TLS != nil {
		problems, risks = withAuthority(r.cluster.TLS.Issuers(), time.Now(), problems, risks)
	}
	if _, err := fmt.Fprint(r.out, checkReport(problems, risks)); err != nil {
		return err
	}
	if len(problems) > 0 {
		return command.Exit(1)
	}
	return nil
}

// lostAddress reports that this machine no longer has its address in the cluster. It returns nil if it still has it.
func (r *run) lostAddress() *addresses.Loss {
	m := r.cluster.Own
	if m == nil {
		m = coordination.MachineWith(connect.ClusterOptionsOf(r.cli).TLS)
	}
	if m == nil || !m.In(r.cluster.Cluster) {
		return nil
	}
	return addresses.ThisHost().LossOfNode(addresses.NodeOf(*m))
}

// checkEnsemble returns the problems of an ensemble. If a lost address cuts this machine off, their usual advice,
// such as to start processes or to recover, would mislead. loss may be nil.
func checkEnsemble(s *ensemble.Survey, loss *addresses.Loss) []ensemble.Problem {
	problems := s.Check()
	if loss != nil && s.Ensemble == nil {
		for i := range problems {
			problems[i].Do = "repair what is named above"
		}
	}
	return problems
}

// withLoss adds the loss of an address, which may be nil, as the first problem. It is only a warning if the cluster
// has no problem, so it never changes the exit code.
func withLoss(loss *addresses.Loss, problems []ensemble.Problem, risks []activity.Risk) ([]ensemble.Problem, []activity.Risk) {
	switch {
	case loss == nil:
	case len(problems) == 0:
		risks = append(risks, activity.Risk{What: loss.What, Remedy: loss.Remedy()})
	default:
		problems = slices.Insert(problems, 0, ensemble.Problem{What: loss.What, Do: loss.Remedy()})
	}
	return problems, risks
}

// checkReport returns the output of check. Warnings come last, because scripts read the first line.
func checkReport(problems []ensemble.Problem, risks []activity.Risk) string {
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
func (r *run) servers(s *ensemble.Survey) (problems []ensemble.Problem, risks []activity.Risk) {
	err := r.withCoordinator(func(c coord.Coordinator) (err error) {
		// The three checks run concurrently, because each waits several seconds for a server that does not answer.
		var probes diagnosis.Probes
		var probing sync.WaitGroup
		probing.Go(func() { probes = diagnosis.Probe(r.ctx, c, r.network()) })
		var gateways map[string]map[string]string
		probing.Go(func() { gateways, _ = diagnosis.GatewayStatuses(r.ctx, c, r.network()) }) // Problems reports the same error
		problems, err = diagnosis.Problems(r.ctx, c, r.network())
		probing.Wait()
		if err != nil {
			return err
		}

		clusters, err := diagnosis.Observe(r.ctx, c, nil, "")
		if err != nil {
			return err
		}
		if risks, err = diagnosis.Risks(r.ctx, c, clusters, s, probes); err != nil {
			return err
		}

		credentials, err := diagnosis.Credentials(r.ctx, c)
		if err != nil {
			return err
		}
		risks = append(risks, diagnosis.ExpiryRisks(credentials, time.Now())...)
		risks = append(risks, diagnosis.TrustedProxyRisks(gateways)...)

		ctx, cancel := context.WithTimeout(r.ctx, recordLimit)
		defer cancel()
		shortfalls, err := history.Client{Coordinator: c, Network: r.network()}.Problems(ctx)
		problems = append(problems, shortfalls...)
		return err
	})
	if err != nil {
		problems = append(problems, ensemble.Problem{
			What: "the servers could not be checked: " + err.Error(),
			Do:   "repair the coordination service if it has a problem, and check again",
		})
	}
	return problems, risks
}
