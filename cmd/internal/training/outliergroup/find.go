package outliergroup

import (
	"context"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

// maxScored is about how many rows outside a group are scored, so that this adds little to the time for a large table.
const maxScored = 10_000

// Group is the rows of a sample that lie far from all others.
type Group struct {
	Rows    int      `json:"rows"`
	Among   int      `json:"among"`   // the number of rows in the sample
	Columns []string `json:"columns"` // the columns in which the rows are outliers
	Advice
}

// Find returns the group in a sample that a detector has learned, or nil. It tries the rows as predict would, so a model in
// this process may learn them again, and must have been saved.
func (s *Sample) Find(ctx context.Context, m *estimator.Model, columns []examples.Column) (*Group, error) {
	gaps := s.gaps(columns)
	if len(gaps) == 0 {
		return nil, nil
	}
	members := s.members(gaps)
	if len(members) > len(s.data)/maxShare {
		return nil, nil
	}

	known, err := m.Knowledge(ctx)
	if err != nil || !known.Reasons { // the scores of other methods have other scales
		return nil, err
	}
	status, err := m.DetectorStatus(ctx)
	if err != nil {
		return nil, err
	}

	series := known.Gaps && status.Series && !status.Legacy
	advice, err := s.advise(ctx, m, members, series)
	if err != nil {
		return nil, err
	}
	return &Group{Rows: len(members), Among: len(s.data), Columns: slices.Sorted(maps.Keys(gaps)), Advice: advice}, nil
}

// advise returns the best way to find a group. With series, predict can score the rows in two ways.
func (s *Sample) advise(ctx context.Context, m *estimator.Model, members map[int]bool, series bool) (Advice, error) {
	alone, err := s.try(ctx, m, members)
	alone.RowByRow = series && alone.Found > 0

	// Following a series changes the model, and needs every row.
	canFollow := series && !m.Remote && len(s.data) <= maxScored
	if err != nil || !canFollow {
		return alone, err
	}

	m.Scoring.Learn = true
	followed, err := s.try(ctx, m, members)
	if followed.merit() >= alone.merit() {
		return followed, err
	}
	return alone, err
}

// try scores the members of a group and some other rows, in their order.
func (s *Sample) try(ctx context.Context, m *estimator.Model, members map[int]bool) (Advice, error) {
	all := scores{stride: (len(s.data) + maxScored - 1) / maxScored}
	for i, encoded := range s.data {
		if !members[i] && i%all.stride != 0 {
			continue
		}
		answers, err := m.Answers(ctx, []examples.Example{{Datum: encoded}})
		if err != nil {
			return Advice{}, err
		}

		if members[i] {
			all.group = append(all.group, answers[0].Value)
		} else {
			all.others = append(all.others, answers[0].Value)
		}
	}
	return all.advice(), nil
}
