package model

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/paired"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	wire "github.com/jubatus/jubatus-go/rpc/wire/trial"
)

type comparison struct {
	paired.Verdict
	Pending uint64 `json:"pending"` // copies of updates that have not reached the challenger yet
}

// comparable reports whether the models of a trial measure their answers.
func (t trial) comparable() bool { return t.Type == "classifier" || t.Type == "regression" }

// statusLimit is how long a server or a proxy may take to report.
const statusLimit = 3 * time.Second

// comparison compares the models of a trial. The verdict is undecided if a model has no active server. For other
// types than classifiers and regressions, it only counts the copies.
func (t trial) comparison() (c comparison, err error) {
	now := paired.Trial{Regression: t.Type == "regression", Challenger: wanted.Side(t.Challenger)}
	silent := ""
	var epochs [2]manifest.Epoch
	for side, cluster := range wanted.Clusters(t.Name) {
		record, err := manifest.Store{Coordinator: t.c, Type: t.Type, Name: cluster}.Read(t.ctx)
		if err != nil {
			return c, err
		}
		epochs[side] = record.Epoch
		now.Models[side] = wire.ModelID(record.Epoch.Number, record.Epoch.Config)
		actives, err := coord.FetchNodes(t.ctx, t.c, coord.ActivesPath(t.Type, cluster))
		if err != nil {
			return c, err
		}
		if len(actives) == 0 {
			silent = map[string]string{t.Current: "the current model", t.Challenger: "the challenger"}[cluster]
		}
	}
	tallies, pending, err := t.tallies()
	c = comparison{paired.Decide(now, tallies), pending}
	if c.Better == paired.Challenger && t.diverged(epochs) {
		c.Better = paired.Undecided
		c.Reason = "the current model was replaced during the trial, so the challenger may be ahead only because it knows examples that were sent again"
	}
	if silent != "" {
		c.Better, c.Equivalent = paired.Undecided, false
		c.Reason = "there is no answer from " + silent + ": it has no active server"
	}
	return c, err
}

// tallies returns the tallies of all proxies that have taken part in the trial, and the number of their pending copies.
func (t trial) tallies() (_ []paired.Tally, pending uint64, err error) {
	statuses, err := t.proxies(t.ctx, t.Type, t.Name) // read first, so that the tallies include every copy that is not pending
	if err != nil {
		return nil, 0, err
	}
	byRun, err := paired.Recorded(t.ctx, t.c, t.Pair)
	ctx, cancel := context.WithTimeout(t.ctx, statusLimit)
	defer cancel()
	var mu sync.Mutex
	var calls sync.WaitGroup
	for addr, status := range statuses {
		if status.Pair != t.Pair {
			continue
		}
		pending += status.Pending
		calls.Go(func() {
			tally, err := t.tallyOf(ctx, addr)
			if err != nil {
				return // the proxy's recorded tally is used instead
			}
			mu.Lock()
			defer mu.Unlock()
			byRun[tally.Incarnation] = tally
		})
	}
	calls.Wait()
	return slices.SortedFunc(maps.Values(byRun), func(a, b paired.Tally) int { return strings.Compare(a.Incarnation, b.Incarnation) }), pending, err
}

func (t trial) tallyOf(ctx context.Context, proxy string) (tally paired.Tally, err error) {
	result, err := t.network.Call(ctx, proxy, paired.Method, t.Trial)
	if err != nil {
		return tally, err
	}
	text := mpack.NewReader(result)
	return tally, json.Unmarshal(mpack.Decode(&text).Raw(), &tally)
}

type compareOptions struct {
	commonOptions
	format command.Format
}

func (o *compareOptions) flags() []cli.Flag { return []cli.Flag{o.format.Flag()} }

func (*compareOptions) parse(args []string) error { return refuseServer(args[0]) }

func (r *run) compare(o *compareOptions) error {
	t, err := r.findTrial()
	if err != nil {
		return err
	}
	if !t.comparable() {
		return fmt.Errorf("only classifiers and regressions measure their answers, so a %s model cannot be compared. "+
			"To examine its challenger: jubatus model export %s@challenger", t.Type, t.Name)
	}
	c, err := t.comparison()
	if err != nil {
		return err
	}
	if o.format.JSON() {
		return json.NewEncoder(r.cli.App.Writer).Encode(c)
	}
	lines := [][]string{{"", "EXAMPLES", "MAE", "RMSE"}, metricCells("current", c.Current), metricCells("challenger", c.Challenger)}
	if t.Type == "classifier" {
		lines[0] = []string{"", "EXAMPLES", "ACCURACY", "LOG LOSS"}
	}
	display.IndentedTable(r.cli.App.Writer, lines)
	if len(c.RareLabels) > 0 {
		display.IndentedTable(r.cli.App.Writer, recalls(c.RareLabels))
	}
	r.printf("%s%s", c.verdict(), c.failures())
	if c.Better == paired.Challenger {
		r.printf("To let it answer: jubatus model promote %s\n", t.Name)
	}
	return nil
}

// metricCells returns a model's row in the table of metrics.
func metricCells(role string, f paired.Metrics) []string {
	cells := []string{role, fmt.Sprint(f.Examples)}
	for _, x := range []*float64{f.Accuracy, f.LogLoss, f.MAE, f.RMSE} {
		if x != nil && f.Examples > 0 {
			cells = append(cells, fmt.Sprintf("%.4g", *x))
		}
	}
	return append(cells, "-", "-")[:4]
}

const shownLabels = 10

// recalls returns the table of the rare labels on which the two models differ most.
func recalls(rare []paired.Recall) [][]string {
	gap := func(r paired.Recall) uint64 { return max(r.Current, r.Challenger) - min(r.Current, r.Challenger) }
	rare = slices.SortedStableFunc(slices.Values(rare), func(a, b paired.Recall) int { return cmp.Compare(gap(b), gap(a)) })
	lines := [][]string{{"RARE LABEL", "EXAMPLES", "CURRENT FINDS", "CHALLENGER FINDS"}}
	for _, r := range rare[:min(len(rare), shownLabels)] {
		found := func(n uint64) string { return fmt.Sprintf("%d (%.0f %%)", n, 100*float64(n)/float64(r.Examples)) }
		lines = append(lines, []string{activity.Visible(r.Label, 40), fmt.Sprint(r.Examples), found(r.Current), found(r.Challenger)})
	}
	return lines
}

var measures = map[wire.Measure]string{wire.LogLoss: "log loss", wire.ErrorRate: "error rate", wire.AbsoluteError: "mean absolute error"}

// verdict returns the lines with the difference and the verdict.
func (c comparison) verdict() (text string) {
	if d := c.Difference; d != nil {
		text = fmt.Sprintf("The challenger's %s differs by %+.3g (95 %% interval: %+.3g to %+.3g).\n", measures[d.Measure], d.Value, d.Low, d.High)
	}
	return text + strings.ToUpper(c.Reason[:1]) + activity.Visible(c.Reason[1:], 1000) + ".\n"
}

// failures returns the lines on the calls that the challenger has not executed.
func (c comparison) failures() (text string) {
	if c.Missed > 0 {
		text = fmt.Sprintf("Calls that the challenger has missed: %d of %d.\n", c.Missed, c.Missed+c.Copied)
	}
	if c.Refused > 0 {
		text += fmt.Sprintf("Calls that it has refused, and that would fail for clients: %d. The last error: %s\n", c.Refused, activity.Visible(c.Refusal, 500))
	}
	return text
}
