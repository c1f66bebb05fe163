package bench

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
)

// Ten times the rows take at most twelve times the CPU time, and predict needs little memory for a file of 1 GB.
func BenchmarkGoalFiles(b *testing.B) {
	dir := b.TempDir()
	run := func(args ...string) (cpu time.Duration, peak int64) {
		command := exec.Command(harness.Binary(b), args...)
		command.Dir = dir
		if err := command.Run(); err != nil {
			b.Fatalf("%q: %v", args, err)
		}
		return command.ProcessState.UserTime() + command.ProcessState.SystemTime(), int64(command.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) << 10
	}
	table := func(name string, rows int) {
		f, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			b.Fatal(err)
		}
		w := bufio.NewWriter(f)
		fmt.Fprintln(w, "x,y,color,note,label")
		for i := range rows {
			fmt.Fprintf(w, "%d,%d,c%d,%s,%t\n", i*7%101, i*13%89, i%5, strings.Repeat("x", 480), i*7%101 > 50)
		}
		if err := errors.Join(w.Flush(), f.Close()); err != nil {
			b.Fatal(err)
		}
	}
	table("small.csv", 200_000)
	table("large.csv", 2_000_000)
	for _, command := range [][]string{{"learn", "--label", "label", "--out", "model"}, {"predict", "model.jubatus"}} {
		small, _ := run(append(command, "small.csv")...)
		large, peak := run(append(command, "large.csv")...)
		goal.Time(b, command[0]+": CPU time for ten times the rows", large, 12*small)
		if command[0] == "predict" {
			goal.Share(b, "predict: memory for a file of 1 GB, as a share of 100 MB", float64(peak)/100e6, 1)
		}
	}
}
