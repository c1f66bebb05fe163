package learn

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

func dayNumber(n int) string {
	return time.Date(2024, 1, 1+n, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
}

// shopDays returns the sales of three shops on 150 days. They rise from the day 120 on.
func shopDays() (lines []string) {
	r := rand.New(rand.NewPCG(1, 1))
	for i := range 450 {
		day, shop := i/3, i%3
		lines = append(lines, fmt.Sprintf("%s,s%d,%.1f\n", dayNumber(day), shop, float64(100+20*shop+2*max(day-120, 0))+r.NormFloat64()))
	}
	return lines
}

// forecast returns the estimate and the 90 % range of the model m for the first shop on the next day.
func forecast(t *testing.T) []float64 {
	t.Helper()
	stdout, _ := mustRun(t, "day,shop\n"+dayNumber(150)+",s0\n", "predict m.jubatus - --quantiles 0.05,0.95")
	return numbersIn(t, stdout, `s0,(\S+),(\S+),(\S+)\n`)
}

func TestForwardTestIgnoresTheOrderOfTheFile(t *testing.T) {
	const header = "day,shop,sold\n"
	sorted := shopDays()
	newest, grouped, mixed := slices.Clone(sorted), slices.Clone(sorted), slices.Clone(sorted)
	slices.Reverse(newest)
	slices.SortStableFunc(grouped, func(a, b string) int { return int(b[12]) - int(a[12]) })
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(mixed), func(i, j int) { mixed[i], mixed[j] = mixed[j], mixed[i] })
	planned := repeat("day,shop,sold", 200, func(i int) string { return dayNumber(150+i) + ",s0," })
	folder(t, map[string]string{
		"sorted.csv": header + strings.Join(sorted, ""), "newest.csv": header + strings.Join(newest, ""),
		"grouped.csv": header + strings.Join(grouped, ""), "mixed.csv": header + strings.Join(mixed, ""),
		"planned.csv": planned + strings.Join(sorted, ""),
	})

	var first []float64
	for _, args := range []string{"sorted.csv", "sorted.csv --test 20%", "newest.csv", "grouped.csv", "mixed.csv", "planned.csv"} {
		p := resultOf(t, "", append(strings.Fields(args), "--label", "sold", "--out", "m")...)
		if r := p.Results[0]; p.OrderedBy != "day" || r.Learned.Examples != 450 || r.Test.Examples != 90 || r.Test.Rmse < 25 {
			t.Errorf("%s: got %+v, want a test that the rise has surprised", args, p)
		}

		got := forecast(t)
		if first == nil {
			first = got
		}
		if !slices.Equal(got, first) {
			t.Errorf("%s: the forecast is %v, and %v for the sorted file", args, got, first)
		}
	}
	if first[0] < 145 || first[2]-first[1] < 80 {
		t.Errorf("the forecast is %v, want one near 160 with the errors of the test", first)
	}
}

func TestSmallTestLeavesTheRanges(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	folder(t, map[string]string{"t.csv": repeat("day,shop,sold", 1000, func(i int) string {
		return fmt.Sprintf("%s,s%d,%.1f", dayNumber(i-850), i%2, 100+10*r.NormFloat64()*float64(1-i/970))
	})})
	mustRun(t, "", "learn t.csv --label sold --out m --test 3%")
	if got := forecast(t); got[2]-got[1] < 25 {
		t.Errorf("after a test of 30 quiet days, the forecast is %v", got)
	}
}

func TestBirthdaysAreNoEvents(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	row := func(int) string {
		age := 20*365 + r.IntN(50*365)
		return fmt.Sprintf("%s,%d", dayNumber(-age), age/365)
	}
	folder(t, map[string]string{"t.csv": repeat("d,cost", 200, row)})
	if p := resultOf(t, "", "t.csv", "--label", "cost"); p.OrderedBy != "" || p.Results[0].Test.Examples != 0 {
		t.Errorf("got %+v", p)
	}
	if p := resultOf(t, "", "t.csv", "--label", "cost", "--time", "d"); p.OrderedBy != "d" {
		t.Errorf("with --time, got %+v", p)
	}
}

// payment returns a payment of some hour. Large amounts are more often frauds, and frauds increase at the hour 2,400.
func payment(r *rand.Rand, hour int) (line string, fraud bool) {
	amount := r.NormFloat64()
	logOdds := 1.5*amount - 4 + 2*float64(min(hour/2400, 1))
	fraud = r.Float64() < 1/(1+math.Exp(-logOdds))
	return fmt.Sprintf("%s,%.3f", time.Unix(1.7e9+3600*int64(hour), 0).UTC().Format(time.DateTime), amount), fraud
}

func thresholdsOf(t *testing.T, path, label string) []client.Threshold {
	t.Helper()
	m, err := embedded.Open(embedded.Config{Type: "classifier", Model: path})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	all, err := m.Classifier("").GetThresholds(t.Context(), label)
	if err != nil || len(all) == 0 {
		t.Fatal(all, err)
	}
	return all
}

// The finished model gives higher probabilities than the tested one, and its thresholds allow for that.
func TestThresholdsHoldForLaterRows(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	folder(t, map[string]string{
		"pay.csv": repeat("time,amount,fraud,weight", 3000, func(hour int) string {
			line, fraud := payment(r, hour)
			return fmt.Sprintf("%s,%t,%d", line, fraud, map[bool]int{true: 1, false: 9}[fraud])
		}),
		"next.csv": repeat("time,amount", 300, func(i int) string {
			line, _ := payment(r, 3000+i)
			return line
		}),
	})

	mustRun(t, "", "learn pay.csv --label fraud --ignore weight")
	all := thresholdsOf(t, "pay.jubatus", "true")
	if all[0].Examples != 204 {
		t.Errorf("the thresholds are from %v answers, want the 204 that end with 40 frauds", all[0].Examples)
	}
	promised := all[slices.IndexFunc(all, func(x client.Threshold) bool { return x.Share <= 0.2 })]
	answers, _ := predicted(t, "", "pay.jubatus", "next.csv", "--probability", "true")
	flagged := 0.0
	for _, a := range answers[1:] {
		if numbersIn(t, a[len(a)-1], `(.*)`)[0] >= promised.Probability {
			flagged += 1.0 / 300
		}
	}
	if flagged < promised.Share/2 || flagged > 2*promised.Share {
		t.Errorf("%+v flags a share of %v", promised, flagged)
	}

	mustRun(t, "", "learn pay.csv --label fraud --weight weight")
	if weighted := thresholdsOf(t, "pay.jubatus", "true")[0].Precision; weighted > all[0].Precision/5 {
		t.Errorf("the share of frauds is %v with weights, and %v without", weighted, all[0].Precision)
	}
}

func TestThresholdsStayIfTheTestLacksALabel(t *testing.T) {
	folder(t, map[string]string{"t.csv": repeat("day,x,y", 500, func(i int) string {
		return fmt.Sprintf("%s,%d,%t", dayNumber(i), i%7, i%7 == 0 && i < 420)
	})})
	mustRun(t, "", "learn t.csv --label y")
	if answers := thresholdsOf(t, "t.jubatus", "true")[0].Examples; answers < 400 {
		t.Errorf("the thresholds are from %v answers", answers)
	}
}

// The good payments of the last quarter are not known yet.
func TestExportThatEndsWithEarlyLabels(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	text := "time,amount,fraud\n"
	for hour := range 2400 {
		line, _ := payment(r, hour)
		if fraud := r.IntN(6) == 0; fraud || hour < 1800 {
			text += fmt.Sprintf("%s,%t\n", line, fraud)
		}
	}
	next, _ := payment(r, 2400)
	folder(t, map[string]string{"t.csv": text})

	if tested := resultOf(t, "", "t.csv", "--label", "fraud").Results[0].Test; tested.Accuracy < 0.78 || tested.Examples > 360 {
		t.Errorf("the test has %+v, want only rows from before the last quarter", tested)
	}
	if answers, _ := predicted(t, "time,amount\n"+next, "t.jubatus", "-"); answers[1][2] != "false" {
		t.Errorf("the next payment gets %v", answers)
	}
}
