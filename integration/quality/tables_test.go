package quality

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/tabletest"
)

// On no table is the recommended method more than two points or 3 % worse than without its network.
func TestQualityOfTables(t *testing.T) {
	page, python := qualityPage(t), python()
	if python != "" && exec.Command(python, "-c", "import lightgbm, pandas").Run() != nil {
		t.Log("the peers are not measured: install the Python modules lightgbm and pandas")
		python = ""
	}
	for _, table := range tabletest.Tables {
		all, learned := table.Rows(t)
		set := &dataSet{learned: learned, estimate: table.Regression}
		for _, r := range all {
			set.rows = append(set.rows, observation{r.Label, r.Data})
		}
		var figures []float64
		if python != "" {
			figures = peers(t, python, table, learned)
		}
		linear, blended := score(t, "linear", set, set.rows), score(t, "adaptive", set, set.rows)
		name, format := table.Name, "%.3f"
		if table.Regression {
			name, format = name+", RMSE", "%.3g"
		}
		if table.Regression && linear >= 1000 {
			format = "%.0f"
		}
		if table.Stream {
			name += ", stream"
		}
		page.expectAs(format, name, append(figures, linear, blended)...)
		if table.Regression && blended > 1.03*linear || !table.Regression && blended < linear-0.02 {
			t.Errorf("%s: %.4g with the network, %.4g without it", table.Name, blended, linear)
		}
	}
}

// peers returns the figures of Vowpal Wabbit and LightGBM. The latter is NaN for a stream.
func peers(t *testing.T, python string, table tabletest.Table, learned int) []float64 {
	cmd := exec.Command(python, "peers.py", need.Data(t, "tables/"+table.Name+".csv.gz"), strconv.Itoa(learned), strconv.FormatBool(table.Regression))
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	figures := make([]float64, 2)
	if err == nil {
		_, err = fmt.Sscan(string(out), &figures[0], &figures[1])
	}
	if err != nil {
		t.Fatalf("%s: %v", table.Name, err)
	}
	return figures
}
