package learn

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// purchases returns the lines of a file, in which a fraud has five times the usual amount of its card.
func purchases() []string {
	r := rand.New(rand.NewPCG(1, 1))
	var lines []string
	for i := range 3000 {
		card, fraud := r.IntN(100), r.IntN(20)/19
		when := time.Date(2026, 1, 1, 0, i, 0, 0, time.UTC).Format(time.DateTime)
		amount := float64(int(1)<<(card%8)) * (0.5 + r.Float64()) * float64(1+4*fraud)
		lines = append(lines, fmt.Sprintf("%s,%d,%.2f,%d\n", when, 4000+card, amount, fraud))
	}
	return lines
}

func TestHistory(t *testing.T) {
	const header = "time,card,amount,fraud\n"
	lines := purchases()
	reversed := slices.Clone(lines)
	slices.Reverse(reversed)
	byLabel := repeat("card,fraud", 100, func(i int) string { return fmt.Sprintf("c%d,%d", i%7, i/50) })
	folder(t, map[string]string{"labels.csv": byLabel, "pay.csv": header + strings.Join(lines, ""), "newest.csv": header + strings.Join(reversed, "")})

	stdout, _ := mustRun(t, "", "learn pay.csv --label fraud --history card")
	config, _ := os.ReadFile("pay.json")
	if !strings.Contains(stdout, "learned in the order of time") || !strings.Contains(string(config), `"card": {"kind": "category", "history": true}`) {
		t.Errorf("it prints %s and writes %s", stdout, config)
	}

	// The same amount is five times the usual one of the first card, and usual for the second.
	stdout, _ = mustRun(t, "card,amount\n4000,5\n4002,5\n", "predict pay.jubatus - --probability 1")
	for i, line := range strings.Split(stdout, "\n")[1:3] {
		p, err := strconv.ParseFloat(line[strings.LastIndexByte(line, ',')+1:], 64)
		if err != nil || (p > 0.5) != (i == 0) {
			t.Errorf("the answer is %s", line)
		}
	}

	mustRun(t, "", "learn newest.csv --label fraud --history card --keep-order")
	if p := resultOf(t, "", "newest.csv", "--from", "pay.jubatus", "--out", "more"); p.OrderedBy != "time" || p.Shuffled {
		t.Errorf("a model with a history continues with %+v", p)
	}
	for command, want := range map[string]string{
		"labels.csv --label fraud --history card":            "sorted by the label",
		"pay.csv --label fraud --history crad":               "crad",
		"pay.csv --label fraud --history fraud":              "is the label",
		"pay.csv --label fraud --history card --ignore card": "two ways",
		"pay.csv --from pay.jubatus --history amount":        `"amount" has no history`,
		"pay.csv --type anomaly --history card":              "--history needs a single classifier",
	} {
		expectRefusal(t, "learn --out next "+command, want)
	}
}
