package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// trainingTimeout limits the time for one dataset.
const trainingTimeout = 5 * time.Minute

// trainer trains a cluster through its proxies and tests each server.
type trainer struct {
	out     io.Writer
	proxy   *client.Client
	servers []*client.Client
	mixer   string // the address of the first server
}

func newTrainer(out io.Writer, f *fleet) *trainer {
	t := &trainer{out: out, proxy: client.Dial(f.proxyList()), mixer: f.nodes[0].addr()}
	for _, n := range f.nodes {
		t.servers = append(t.servers, client.Dial(n.addr()))
	}
	return t
}

// mix runs a MIX. Any server can start one, in which all take part.
func (t *trainer) mix(ctx context.Context) error {
	c, err := rpc.Dial(ctx, t.mixer, callTimeout)
	if err != nil {
		return fmt.Errorf("connect to server %s: %w", t.mixer, err)
	}
	defer c.Close()
	if _, err := c.CallArgs(ctx, "do_mix"); err != nil {
		return fmt.Errorf("do_mix: %w", err)
	}
	return nil
}

func (t *trainer) close() {
	t.proxy.Close()
	for _, s := range t.servers {
		s.Close()
	}
}

// run trains the servers with a dataset, after deleting everything else, and shows
// their accuracy before the first MIX and after the last one.
func (t *trainer) run(ctx context.Context, d *dataset) error {
	ctx, cancel := context.WithTimeout(ctx, trainingTimeout)
	defer cancel()
	classifier := t.proxy.Classifier(name)
	if err := classifier.Clear(ctx); err != nil {
		return err
	}
	var before string
	bar := progress.NewBar(t.out, d.name+": training through the proxy", d.rounds*len(d.train))
	for round := range d.rounds {
		for _, e := range d.train {
			if _, err := classifier.Train(ctx, e); err != nil {
				return err
			}
			bar.Step()
		}
		if round == 0 {
			var err error
			if before, err = t.testServers(ctx, d); err != nil {
				return err
			}
		}
		if err := t.mix(ctx); err != nil {
			return err
		}
	}
	bar.End()
	after, err := t.testServers(ctx, d)
	if err != nil {
		return err
	}
	right, err := score(ctx, t.proxy, d.test)
	if err != nil {
		return err
	}
	fmt.Fprintf(t.out, "  before MIX %s\n  after MIX  %s\n  through the proxy: right about %d of %d new ones (%.0f %%)\n\n",
		before, after, right, len(d.test), percent(right, len(d.test)))
	return nil
}

// stream trains newly started servers from scratch over several seconds, so that their web page shows them learning and mixing.
func (t *trainer) stream(ctx context.Context) error {
	classifier := t.proxy.Classifier(name)
	if err := classifier.Clear(ctx); err != nil {
		return err
	}
	examples := sentences(rand.New(rand.NewPCG(3, 4)), 1000)
	bar := progress.NewBar(t.out, "more sentences, for the page: training", len(examples))
	defer bar.End()
	pace := time.NewTicker(5 * time.Millisecond)
	defer pace.Stop()
	for _, e := range examples {
		if !wait.For(ctx, pace.C) {
			return ctx.Err()
		}
		if _, err := classifier.Train(ctx, e); err != nil {
			return err
		}
		bar.Step()
	}
	return nil
}

// testServers returns a text with the version of each server's model and its accuracy.
func (t *trainer) testServers(ctx context.Context, d *dataset) (string, error) {
	var results []string
	for i, server := range t.servers {
		version, err := modelVersion(ctx, server)
		if err != nil {
			return "", err
		}
		right, err := score(ctx, server, d.test)
		if err != nil {
			return "", err
		}
		results = append(results, fmt.Sprintf("server %d: model %s, %.0f %% right", i+1, version, percent(right, len(d.test))))
	}
	return strings.Join(results, "; "), nil
}

func percent(part, whole int) float64 { return 100 * float64(part) / float64(whole) }

// score returns how many of the data a server or proxy classifies correctly.
func score(ctx context.Context, c *client.Client, test []client.Example) (right int, err error) {
	for _, e := range test {
		results, err := c.Classifier(name).Classify(ctx, e.Data)
		if err != nil {
			return 0, err
		}
		if best(results[0]) == e.Label {
			right++
		}
	}
	return right, nil
}

// best returns the label with the highest score, or "" if there is none.
func best(scores []client.LabelScore) string {
	var top client.LabelScore
	for i, s := range scores {
		if i == 0 || s.Score > top.Score {
			top = s
		}
	}
	return top.Label
}

// modelVersion returns the number of MIXes in which a server's model took part.
func modelVersion(ctx context.Context, server *client.Client) (string, error) {
	status, err := server.Classifier(name).GetStatus(ctx)
	if err != nil {
		return "", err
	}
	for _, s := range status { // the map has only this server
		if version, ok := s["model_version"]; ok {
			return version, nil
		}
	}
	return "", errors.New("the status has no model_version")
}
