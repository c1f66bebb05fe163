package learn

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

var versions = []string{"2023.3.2", "2024.1.1", "2024.1.4", "2024.2.1"}

// responseTimes returns a table in which each of some values has its own usual time.
func responseTimes(values []string) string {
	return repeat("app,ms", 400, func(i int) string {
		return fmt.Sprint(values[i%len(values)], ",", 20+30*(i%len(values))+i%7)
	})
}

func TestCodesAreNoDates(t *testing.T) {
	folder(t, map[string]string{"t.csv": responseTimes(versions), "faults.csv": "app,ms\n2024.1.1,83\n2024.1.4,53\n"})
	p := resultOf(t, "", "t.csv", "--type", "anomaly")
	if !strings.Contains(fmt.Sprint(p.Warnings), "may be codes") {
		t.Errorf("the warnings are %q", p.Warnings)
	}

	rows, _ := predicted(t, "", "t.jubatus", "faults.csv", "--row_by_row")
	for _, row := range rows[1:] {
		var score float64
		if _, err := fmt.Sscan(row[2], &score); err != nil || score < 3 {
			t.Errorf("the time of another version raises no alarm: %q", row)
		}
	}
}

func TestNotationsBesideCodes(t *testing.T) {
	folder(t, map[string]string{
		"versions.csv": responseTimes(versions),
		"kernels.csv":  repeat("system,at,ms", 60, func(i int) string { return fmt.Sprint("5.15.", 10+i, ",", 1+i%12, "/2/2024,", i%17) }),
	})
	for _, args := range []string{"versions.csv --dates ymd", "versions.csv --time app"} {
		resultOf(t, "", strings.Fields(args+" --label ms --linear --out m")...)
		config, err := os.ReadFile("m.json")
		if err != nil || !strings.Contains(string(config), `"notation"`) {
			t.Errorf("%s: the configuration is %s, %v", args, config, err)
		}
	}

	if code, _, stderr := execute("", "kernels.csv", "--label", "ms"); code != 1 || !strings.Contains(stderr, `"at" does not show`) {
		t.Errorf("the kernels prove the order of the dates: code %d, %s", code, stderr)
	}
}

func TestModelOfTimesGetsDatesThatResembleCodes(t *testing.T) {
	folder(t, map[string]string{
		"local.csv": responseTimes(versions),
		"iso.csv":   responseTimes([]string{"2023-03-02", "2024-01-01", "2024-01-04", "2024-02-01"}),
	})
	for _, args := range []string{"iso.csv", "local.csv --dates ymd"} {
		resultOf(t, "", strings.Fields(args+" --label ms --linear --out m")...)
		want, _ := answersTo(t, "m.jubatus iso.csv")
		if got, _ := answersTo(t, "m.jubatus local.csv"); got != want {
			t.Errorf("the model of %s answers\n%.200s\nwant\n%.200s", args, got, want)
		}
	}
}

func TestCodesAreNotTheTimesOfRatings(t *testing.T) {
	log := func(name string) string {
		return repeat("user,item,"+name, 400, func(i int) string { return fmt.Sprint("u", i*i%101, ",i", i/20+i%3, ",", versions[3-i/100]) })
	}
	folder(t, map[string]string{"codes.csv": log("app"), "dates.csv": log("date")})

	// The versions fall, so the rows are learned in another order if they are times.
	const options = " --user user --item item --test 20%"
	byTime := rankingTest(t, "codes.csv --time app"+options)
	for args, wantTimes := range map[string]bool{"codes.csv": false, "codes.csv --dates ymd": true, "dates.csv": true} {
		if got := rankingTest(t, args+options); (got == byTime) != wantTimes {
			t.Errorf("%s: %+v, and %+v in the order of time", args, got, byTime)
		}
	}
}
