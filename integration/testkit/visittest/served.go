package visittest

import (
	"slices"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/client"
)

// Served is the Policy of a server. Like most sites, it reports only clicks.
type Served struct {
	T      testing.TB
	Bandit client.Bandit

	arms []int
	open []string // the ids of the latest choices
}

// Datum returns a visitor's context.
func (v Visitor) Datum() client.Datum {
	kind := "guest"
	if v.Member {
		kind = "member"
	}
	return client.Datum{"kind": kind, "device": [...]string{"phone", "desktop", "tablet"}[v.Device]}
}

func (s *Served) check(_ any, err error) {
	if err != nil {
		s.T.Fatal(err)
	}
}

// SetArms implements Policy.
func (s *Served) SetArms(arms []int) {
	for _, arm := range arms {
		if !slices.Contains(s.arms, arm) {
			s.check(s.Bandit.RegisterArm(s.T.Context(), strconv.Itoa(arm)))
		}
	}
	for _, arm := range s.arms {
		if !slices.Contains(arms, arm) {
			s.check(s.Bandit.DeleteArm(s.T.Context(), strconv.Itoa(arm)))
		}
	}
	s.arms = arms
}

// Train implements Policy.
func (s *Served) Train(pulls []Pull) {
	rows := make([]client.RewardedDatum, len(pulls))
	for i, pull := range pulls {
		rows[i] = client.RewardedDatum{ArmID: strconv.Itoa(pull.Arm), Reward: pull.Reward, Context: pull.Datum()}
	}
	s.check(s.Bandit.Train(s.T.Context(), rows...))
}

// Choose implements Policy.
func (s *Served) Choose(pulls []Pull) {
	s.open = s.open[:0]
	for i, pull := range pulls {
		choice, err := s.Bandit.Choose(s.T.Context(), pull.Datum())
		s.check(nil, err)
		pulls[i].Arm, err = strconv.Atoi(choice.ArmID)
		s.check(nil, err)
		s.open = append(s.open, choice.ID)
	}
}

// Reward implements Policy.
func (s *Served) Reward(pulls []Pull) {
	for i, pull := range pulls {
		if pull.Reward != 0 {
			s.check(s.Bandit.Reward(s.T.Context(), s.open[i], pull.Reward))
		}
	}
}
