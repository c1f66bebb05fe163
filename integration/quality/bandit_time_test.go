package quality

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/visittest"
)

// The bandit follows click rates that change. The figure is the regret as a share of that of random choice.
func TestQualityOfBanditOverTime(t *testing.T) {
	page := qualityPage(t)
	python := python()
	for _, situation := range visittest.Situations {
		t.Run(situation.Name, func(t *testing.T) {
			var figures []float64
			measure := func(runs uint64, policy func(seed uint64) visittest.Policy) {
				regret := 0.0
				for seed := range runs {
					regret += situation.Run(policy(seed), seed, 30_000).Regret() / float64(runs)
				}
				figures = append(figures, regret)
			}

			if python != "" {
				measure(4, func(uint64) visittest.Policy { return startWabbit(t, python) })
			}
			for _, memory := range []string{`, "memory": 10000`, ""} {
				measure(16, func(seed uint64) visittest.Policy {
					config := fmt.Sprintf(`{"edition": 3, "method": "adaptive", "parameter": {"seed": %d%s}}`, seed, memory)
					return &visittest.Served{T: t, Bandit: configured(t, "bandit", config).Bandit("")}
				})
			}
			page.expectAs("%.2f", situation.Name, figures...)
		})
	}
}

// wabbit is a process of vowpal_wabbit_visitors.py. It implements visittest.Policy.
type wabbit struct {
	t        *testing.T
	requests *json.Encoder
	answers  *json.Decoder
	arms     []int
}

func startWabbit(t *testing.T, python string) *wabbit {
	cmd := exec.Command(python, "vowpal_wabbit_visitors.py")
	cmd.Stderr = os.Stderr
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(in.Close(), cmd.Wait()); err != nil {
			t.Error(err)
		}
	})
	return &wabbit{t: t, requests: json.NewEncoder(in), answers: json.NewDecoder(out)}
}

func (w *wabbit) request(do string, pulls []visittest.Pull) {
	if err := w.requests.Encode(map[string]any{"do": do, "arms": w.arms, "trials": pulls}); err != nil {
		w.t.Fatal(err)
	}
	if err := w.answers.Decode(&pulls); err != nil {
		w.t.Fatal(err)
	}
}

func (w *wabbit) SetArms(arms []int)            { w.arms = arms }
func (w *wabbit) Train(pulls []visittest.Pull)  { w.request("learn", pulls) }
func (w *wabbit) Choose(pulls []visittest.Pull) { w.request("choose", pulls) }
func (w *wabbit) Reward(pulls []visittest.Pull) { w.request("learn", pulls) }
