package quality

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/tabletest"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// contextsOf returns the rows of a table as contexts whose best arm is the label.
func contextsOf(t *testing.T, name string) (rows []observation) {
	for _, r := range tabletest.Labeled(t, name) {
		rows = append(rows, observation{r.Label, r.Data})
	}
	return rows
}

// The contextual bandit gets at least the mean reward of Vowpal Wabbit's SquareCB.
func TestQualityOfBandit(t *testing.T) {
	page := qualityPage(t)
	python := python()
	var ours, theirs float64
	for _, name := range tabletest.BanditTables {
		set := &dataSet{rows: contextsOf(t, name), orders: 5}
		var figures []float64
		if python != "" {
			figures = append(figures, average(set, func(rows []observation) float64 { return squareCB(t, python, rows) }))
			theirs += figures[0]
		}
		figures = append(figures, average(set, func(rows []observation) float64 { return meanReward(t, newBandit(t), rows, 0) }))
		ours += figures[len(figures)-1]
		figures = append(figures, average(set, func(rows []observation) float64 { return meanReward(t, newBandit(t), rows, 300) }))
		page.expect(name, figures...)
	}
	if ours < theirs {
		t.Errorf("the mean rewards add up to %.3f, and those of Vowpal Wabbit to %.3f", ours, theirs)
	}
}

func labelsOf(rows []observation) (labels []string) {
	for _, row := range rows {
		labels = append(labels, row.label)
	}
	slices.Sort(labels)
	return slices.Compact(labels)
}

// seededBandit is the recommended bandit with a seed.
const seededBandit = `{"edition": 2, "method": "adaptive", "parameter": {"seed": 1}}`

func newBandit(t *testing.T) *client.Client { return configured(t, "bandit", seededBandit) }

// withArms registers arms with a bandit, and returns it.
func withArms(t *testing.T, model *client.Client, arms []string) client.Bandit {
	c := model.Bandit(modelName)
	for _, arm := range arms {
		if _, err := c.RegisterArm(t.Context(), arm); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// play makes n choices. outcome returns the reward of one, and after how many further ones it is
// reported: never if that is negative.
func play(t *testing.T, c client.Bandit, n int, context func(i int) client.Datum, outcome func(i int, arm string) (reward float64, delay int)) {
	type report struct {
		id     string
		reward float64
	}
	due := map[int][]report{}
	for i := range n {
		choice, err := c.Choose(t.Context(), context(i))
		if err != nil {
			t.Fatal(err)
		}
		if reward, delay := outcome(i, choice.ArmID); delay >= 0 {
			due[i+delay] = append(due[i+delay], report{choice.ID, reward})
		}
		for _, r := range due[i] {
			if _, err := c.Reward(t.Context(), r.id, r.reward); err != nil {
				t.Fatal(err)
			}
		}
		delete(due, i)
	}
}

// meanReward returns the share of rows whose label the bandit chooses in one pass.
func meanReward(t *testing.T, model *client.Client, rows []observation, delay int) float64 {
	right := 0.0
	play(t, withArms(t, model, labelsOf(rows)), len(rows), func(i int) client.Datum { return rows[i].data }, func(i int, arm string) (float64, int) {
		if arm != rows[i].label {
			return 0, delay
		}
		right++
		return 1, delay
	})
	return right / float64(len(rows))
}

// squareCB is like meanReward for Vowpal Wabbit, which gets standardized numbers.
func squareCB(t *testing.T, python string, rows []observation) float64 {
	labels, n := labelsOf(rows), float64(len(rows))
	means, squares := map[string]float64{}, map[string]float64{}
	for _, row := range rows {
		for key, value := range row.data {
			x, _ := value.(float64)
			means[key], squares[key] = means[key]+x/n, squares[key]+x*x/n
		}
	}
	var input bytes.Buffer
	for _, row := range rows {
		fmt.Fprintf(&input, "%d |f", slices.Index(labels, row.label)+1)
		for i := range len(row.data) {
			key := fmt.Sprint("column", i)
			if x, ok := row.data[key].(float64); !ok {
				fmt.Fprintf(&input, " %s=%s", key, row.data[key])
			} else if variance := squares[key] - means[key]*means[key]; variance > 1e-9 {
				fmt.Fprintf(&input, " %s:%g", key, (x-means[key])/math.Sqrt(variance))
			}
		}
		input.WriteByte('\n')
	}
	cmd := exec.Command(python, "vowpal_wabbit_bandit.py", strconv.Itoa(len(labels)))
	cmd.Stdin, cmd.Stderr = &input, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("Vowpal Wabbit: %v", err)
	}
	mean, err := strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
	if err != nil {
		t.Fatal(err)
	}
	return mean
}

// Simulated visitors click on 2.5 % of ten arms. The figure is the expected clicks as a share of the most possible.
func TestQualityOfBanditWithClicks(t *testing.T) {
	page := qualityPage(t)
	for name, personal := range map[string]float64{"clicks": 0.4, "clicks, the same best arm for all": 0} {
		const runs = 3
		var all, some float64
		for seed := range uint64(runs) {
			all += clicks(t, seed, personal, false) / runs
			some += clicks(t, seed, personal, true) / runs
		}
		page.expect(name, all, some)
	}
}

// clicks simulates visitors with five categories. personal is the deviation of the effects of the first
// two on each arm's logit. If late is set, only clicks are reported, after 300 further choices on average.
func clicks(t *testing.T, seed uint64, personal float64, late bool) float64 {
	const rounds = 100_000
	r, sizes, arms := rand.New(rand.NewPCG(seed, 2)), []int{10, 3, 6, 20, 100}, strings.Split("0123456789", "")
	var effects [10][5][100]float64 // by arm, category and value
	for arm := range effects {
		own := 0.2 * r.NormFloat64()
		for v := range 100 {
			effects[arm][0][v], effects[arm][1][v] = own+personal*r.NormFloat64(), personal*r.NormFloat64()
		}
	}
	for i := range 400 {
		common := 0.3 * r.NormFloat64()
		for arm := range effects {
			effects[arm][i/100][i%100] += common
		}
	}
	var rates [10]float64
	got, most := 0.0, 0.0
	play(t, withArms(t, newBandit(t), arms), rounds, func(int) client.Datum {
		visitor, logits := client.Datum{}, [10]float64{}
		for i, size := range sizes {
			v := int(math.Pow(float64(size+1), r.Float64())) - 1 // with a frequency near 1/rank
			visitor[fmt.Sprint("c", i)] = fmt.Sprint("v", v)
			for arm := range logits {
				logits[arm] += effects[arm][i][v]
			}
		}
		for arm, logit := range logits {
			rates[arm] = 1 / (1 + math.Exp(4.2-logit))
		}
		return visitor
	}, func(_ int, arm string) (float64, int) {
		rate := rates[slices.Index(arms, arm)]
		got, most = got+rate, most+slices.Max(rates[:])
		switch clicked, delay := r.Float64() < rate, int(300*r.ExpFloat64()); {
		case clicked && late:
			return 1, delay
		case clicked:
			return 1, 0
		case late:
			return 0, -1
		}
		return 0, 0
	})
	return got / most
}
