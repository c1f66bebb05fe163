package learn

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// learned runs learn, which must succeed, and returns its output and its warnings.
func learned(t *testing.T, args ...string) (stdout, stderr string) {
	t.Helper()
	code, stdout, stderr := execute("", append(args, "--force")...)
	if code != 0 {
		t.Fatalf("%q: code %d, %s", args, code, stderr)
	}
	return stdout, stderr
}

// risingSales returns a table of 60 periods, the first of which begins in January 1990.
func risingSales(months int, spell func(year, month int) string) string {
	r := rand.New(rand.NewPCG(1, 1))
	return repeat("when,sold", 60, func(i int) string {
		return fmt.Sprintf("%s,%.1f", spell(1990+i*months/12, 1+i*months%12), 1000+20*float64(i)+30*r.NormFloat64())
	})
}

func TestPeriodsAreLearnedLikeTheirFirstDays(t *testing.T) {
	rmse := regexp.MustCompile(`RMSE: \S+`)
	for _, test := range []struct {
		months        int
		spell         func(year, month int) string
		option, query string
	}{
		{1, func(y, m int) string { return fmt.Sprintf("%d-%02d", y, m) }, "period", "1995-01"},
		{3, func(y, m int) string { return fmt.Sprintf("%dQ%d", y, 1+m/3) }, "period", "2005Q1"},
		{12, func(y, _ int) string { return fmt.Sprint(y) }, "when=period", "2050"},
	} {
		folder(t, map[string]string{
			"periods.csv": risingSales(test.months, test.spell),
			"days.csv":    risingSales(test.months, func(y, m int) string { return fmt.Sprintf("%d-%02d-01", y, m) }),
		})
		days, _ := learned(t, "days.csv", "--label", "sold", "--test", "20%")
		periods, warnings := learned(t, "periods.csv", "--label", "sold", "--test", "20%", "--dates", test.option)
		if got, want := rmse.FindString(periods), rmse.FindString(days); got != want || want == "" || warnings != "" {
			t.Errorf("%s: %s instead of %s; %s", test.query, got, want, warnings)
		}

		// The notation travels with the model, so that a server reads it, too.
		server, err := embedded.Open(embedded.Config{Type: "regression", Model: "periods.jubatus"})
		if err != nil {
			t.Fatal(err)
		}
		estimates, err := server.Regression("").Estimate(t.Context(), client.Datum{"when": test.query})
		server.Close()
		if err != nil || math.Abs(estimates[0]-2200) > 150 {
			t.Errorf("the estimate for %s is %v, %v; want about 2200", test.query, estimates, err)
		}
	}
}

func TestPeriodsNeedNoOption(t *testing.T) {
	folder(t, map[string]string{
		"months.csv": risingSales(1, func(y, m int) string { return fmt.Sprintf("%d-%02d", y, m) }),
		"years.json": repeat("", 60, func(i int) string { return fmt.Sprintf(`{"when": "%d", "sold": %d.5}`, 2010+i/6, i) }),
		"plain.csv":  repeat("x,sold", 30, func(i int) string { return fmt.Sprintf("%d,%d.5", i%7, i) }),
	})
	for file, want := range map[string]string{"months.csv": "time, notation: period", "years.json": "category"} {
		if _, said := learned(t, file, "--label", "sold", "--out", "m"); declarationOf(t, "when") != want || strings.Contains(said, "--dates") {
			t.Errorf("%s has %s, and learn says %q", file, declarationOf(t, "when"), said)
		}
		if learned(t, file, "--label", "sold", "--out", "m", "--text", "when"); declarationOf(t, "when") != "category" {
			t.Errorf("%s has %s with --text", file, declarationOf(t, "when"))
		}
	}
	if code, _, said := execute("", "plain.csv", "--label", "sold", "--dates", "period"); code != 1 || !strings.Contains(said, "no column with months") {
		t.Errorf("without periods: code %d, %s", code, said)
	}
}

func TestIDsAreLeftOut(t *testing.T) {
	unique := func(i int) string { return fmt.Sprint(1000 + 7*i + i%3) }
	repeated := func(i int) string { return unique(i % 25) }
	for _, test := range []struct {
		names string
		value func(i int) string
		isID  bool
	}{
		{"CustomerID,customerId,Customer-ID,Customer.Id,ID_cliente,IdKunde,CUSTOMERID,Order No.,InvoiceNo,Customer #", unique, true},
		{"CustomerID,customer_id", repeated, true},
		{"Idle,width,Ideal,casino,PAID,votes_no", unique, false},
		{"paid,phone number,order_number", repeated, false},
		{"CustomerID", func(i int) string { return unique(i) + ".5" }, false},
		{"RegionID", func(i int) string { return fmt.Sprint(i % 4) }, false},
	} {
		for name := range strings.SplitSeq(test.names, ",") {
			folder(t, map[string]string{"c.csv": repeat(name+",spent", 60, func(i int) string { return fmt.Sprintf("%s,%d.5", test.value(i), i%9) })})
			out, said := learned(t, "c.csv", "--type", "clustering")
			if strings.Contains(out, "left out: id") != test.isID || said != "" {
				t.Errorf("for %q, learn says %q:\n%s", name, said, out)
			}
		}
	}

	folder(t, map[string]string{"c.csv": repeat("CustomerID,spent", 60, func(i int) string { return fmt.Sprint(repeated(i), ",", i%9) })})
	if out, _ := learned(t, "c.csv", "--type", "clustering", "--number", "CustomerID"); strings.Contains(out, "left out") {
		t.Errorf("with --number:\n%s", out)
	}
}

func TestPredictListsTheBestLabels(t *testing.T) {
	folder(t, map[string]string{
		"sizes.csv": repeat("x,size", 300, func(i int) string { return fmt.Sprintf("%d,%s", i%30, []string{"S", "M", "L"}[i%30/10]) }),
		"asked.csv": "x\n10\n29\n",
	})
	learned(t, "sizes.csv", "--label", "size")
	records, _ := predicted(t, "", "sizes.jubatus", "asked.csv", "--top", "4")
	if got := strings.Join(records[0][:7], " "); got != "x prediction probability label_1 probability_1 label_2 probability_2" {
		t.Fatalf("the columns are %s", got)
	}

	for _, r := range records[1:] {
		var labels []string
		var shares []float64
		for pair := range slices.Chunk(r[3:9], 2) {
			share, _ := strconv.ParseFloat(pair[1], 64)
			labels = append(labels, pair[0])
			shares = append(shares, share)
		}

		asAnswered := r[1] == r[3] && r[2] == r[4]
		descending := shares[0] >= shares[1] && shares[1] >= shares[2]
		allLabels := strings.Join(slices.Sorted(slices.Values(labels)), "") == "LMS"
		if !asAnswered || !descending || !allLabels || math.Abs(shares[0]+shares[1]+shares[2]-1) > 1e-3 || r[9]+r[10] != "" {
			t.Errorf("a row is %q", r)
		}
	}
}

func TestSilhouetteIsBestForTheTrueClusters(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	folder(t, map[string]string{"c.csv": repeat("income,visits", 200, func(i int) string {
		return fmt.Sprintf("%.1f,%.1f", float64(30+60*(i%2))+5*r.NormFloat64(), float64(20+60*(i%4/2))+5*r.NormFloat64())
	})})

	fits := map[int]float64{}
	for _, k := range []int{1, 2, 3, 4, 6} {
		out, _ := learned(t, "c.csv", "--type", "clustering", "--clusters", fmt.Sprint(k), "--format", "json")
		var result struct{ Silhouette *float64 }
		if err := json.Unmarshal([]byte(out), &result); err != nil || (result.Silhouette == nil) != (k == 1) {
			t.Fatalf("%d clusters: %v\n%s", k, err, out)
		}
		if k > 1 {
			fits[k] = *result.Silhouette
		}
	}

	// A point is about 6.3 from its center, and 55 from the next one.
	if math.Abs(fits[4]-0.885) > 0.02 || fits[4] <= max(fits[2], fits[3], fits[6]) {
		t.Errorf("the silhouettes are %v", fits)
	}
}
