package coordination

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// Ensemble returns the state of the coordination service, or nil if there is none.
// It takes up to two seconds if members do not answer.
func (l Location) Ensemble(ctx context.Context) *activity.Ensemble {
	if l.Cluster == "" {
		return zooKeeper(l.ZooKeeper)
	}
	slots, err := ensemble.ParseSlots(l.Cluster)
	if err != nil {
		return nil // Locate has checked it
	}
	survey := ensemble.Look(ctx, l.TLS, slots)
	if len(survey.Answers) > 0 {
		return ensembleOf(survey)
	}
	// It may be an etcd that Jubatus does not host.
	return external(ensemble.Inspect(ctx, l.TLS, slots, time.Second))
}

func zooKeeper(hosts string) *activity.Ensemble {
	if hosts == "" {
		return nil
	}
	e := &activity.Ensemble{Kind: "zookeeper", Members: []activity.EnsembleMember{}}
	hosts, _, _ = strings.Cut(hosts, "/") // the rest is a path
	for host := range strings.SplitSeq(hosts, ",") {
		e.Members = append(e.Members, activity.EnsembleMember{Addr: strings.TrimSpace(host)})
	}
	return e
}

// ensembleOf returns the state of the wanted members, or of all surveyed slots if the wanted members are not known.
func ensembleOf(s *ensemble.Survey) *activity.Ensemble {
	wanted := s.Asked
	if s.Ensemble != nil && len(s.Ensemble.Wanted) > 0 {
		wanted = slices.Sorted(slices.Values(s.Ensemble.Wanted))
	}
	e := &activity.Ensemble{Kind: "etcd", Needed: len(wanted)/2 + 1}
	if problems := s.Check(); len(problems) > 0 {
		e.Problem = problems[0].What
	}
	for _, address := range wanted {
		state := "follows"
		switch a := s.Answers[address]; {
		case a == nil:
			state = "away"
		case a.Member == nil || a.Member.Learner:
			state = "joins"
		case a.Member.Leader:
			state = "leads"
		}
		e.Members = append(e.Members, activity.EnsembleMember{Addr: address, State: state})
	}
	return e
}

func external(reports []ensemble.Report) *activity.Ensemble {
	e := &activity.Ensemble{Kind: "etcd", Needed: len(reports)/2 + 1}
	for _, r := range reports {
		state := "follows"
		switch {
		case r.Err != nil:
			state = "away"
		case r.Leader:
			state = "leads"
		}
		e.Members = append(e.Members, activity.EnsembleMember{Addr: r.Slot.Addr(), State: state})
	}
	return e
}
