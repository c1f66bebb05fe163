package learn

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
)

func TestPredictionsDoNotDependOnProcessors(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	const rows, header = 300, "time,user,item,x,y\n"
	random := rand.New(rand.NewPCG(1, 2))
	table := header
	for i := range rows {
		table += fmt.Sprintf("2024-01-01 %02d:%02d:00,u%d,i%d,%.3f,%.3f\n", i/60, i%60, random.IntN(40), random.IntN(8), random.NormFloat64(), random.Float64())
	}
	folder(t, map[string]string{"t.csv": table})

	for _, options := range []string{
		"--label item",
		"--label y --type regression",
		"--type anomaly", // which follows the series, so each score depends on the earlier rows
		"--type anomaly --ignore time",
		"--type clustering --clusters 3",
		"--type nearest_neighbor --id user",
		"--user user --item item",
	} {
		if code, _, stderr := execute("", strings.Fields("t.csv --force "+options)...); code != 0 {
			t.Fatalf("%s: %s", options, stderr)
		}

		var want string
		for _, processors := range []int{1, 2, 16} {
			runtime.GOMAXPROCS(processors)
			code, stdout, stderr := executeAny("", "predict", "t.jubatus", "t.csv")
			if processors == 1 {
				want = stdout
			}
			if code != 0 || stdout != want || strings.Count(stdout, "\n") != 1+rows {
				t.Errorf("%s with %d processors: code %d\n%s%s", options, processors, code, stdout, stderr)
			}
		}
	}
}
