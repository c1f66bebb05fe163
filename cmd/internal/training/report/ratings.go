package report

import (
	"errors"
	"fmt"
	"io"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/ratings"
)

// ranking is what a recommender has read, and how good it is.
type ranking struct {
	Rows int            `json:"rows"`
	Test *ratings.Score `json:"test,omitempty"`
}

// Of returns an empty report, for a model that has no table of columns.
func Of(file, typ string, out, diag io.Writer) *Report {
	return &Report{File: file, Type: typ, out: out, diag: diag}
}

// ShowRatings shows what a recommender has read.
func (p *Report) ShowRatings(r *ratings.Reader) {
	p.Warn(p.File, r.Warnings()...)
	p.Ranking, p.Skipped = &ranking{Rows: r.Rows}, r.Skipped
	fmt.Fprintf(p.out, "%s: %s rows. This trains a recommender of %s for each %s.\n",
		display.Cut(p.File, 200), display.Count(r.Rows), display.Cut(r.Columns.Item, 40), display.Cut(r.Columns.User, 40))
	if p.Interrupted = errors.Is(r.Stopped, table.ErrInterrupted); p.Interrupted {
		fmt.Fprintln(p.out, "Interrupted. The model keeps what it has learned.")
	}
}

// ShowRanking shows the result of a recommender's test.
func (p *Report) ShowRanking(s ratings.Score) {
	p.Ranking.Test = &s
	fmt.Fprintf(p.out, "\nnDCG@10: %.3f (popularity alone: %.3f)\nThis is for items of %s users that were not learned.\n",
		s.NDCG, s.Popularity, display.Count(s.Users))
	if s.Random != "" {
		fmt.Fprintf(p.out, "They are a random sample, because %s. Future items are harder to predict.\n", s.Random)
	}
	if s.NDCG <= s.Popularity {
		fmt.Fprintln(p.out, "That is no better than recommending the most frequent items.")
	}
}
