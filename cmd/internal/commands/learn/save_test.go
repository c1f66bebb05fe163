package learn

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

const numShops = 6

// learnAtOnce trains a classifier for each shop at the same time. Its label has the name of the shop.
// The runs bypass the package cli, which has global variables.
func learnAtOnce(t *testing.T, out func(shop string) string) {
	var runs sync.WaitGroup
	for i := range numShops {
		shop := fmt.Sprint("shop", i)
		rows := repeat("x,"+shop, 20, func(i int) string { return fmt.Sprintf("%d.5,%t", i%7, i%7 < 3) })
		r := &run{
			Choices: examples.Choices{Label: shop}, files: []string{"-"}, prefix: out(shop), called: strings.Clone,
			reading: t.Context(), in: strings.NewReader(rows), out: io.Discard, diag: io.Discard,
		}
		runs.Go(func() {
			if _, err := r.run(t.Context(), connect.Server{}); err != nil {
				t.Errorf("%s: %v", shop, err)
			}
		})
	}
	runs.Wait()
}

// shopOf returns the shop that all three files with a prefix belong to, or "".
func shopOf(t *testing.T, prefix string) string {
	t.Helper()
	model, err := modelfile.Read(prefix + modelFile)
	if err != nil {
		t.Fatal(err)
	}

	config := content(t, prefix+configFile)
	curve := content(t, prefix+curveFile)
	for i := range numShops {
		shop := fmt.Sprint("shop", i)
		if model.System.Config == config && strings.Contains(config, shop) && strings.Contains(curve, shop) {
			return shop
		}
	}
	return ""
}

func TestRunsInOneFolder(t *testing.T) {
	folder(t, nil)
	learnAtOnce(t, func(shop string) string { return shop })
	for i := range numShops {
		want := fmt.Sprint("shop", i)
		if got := shopOf(t, want); got != want {
			t.Errorf("the files of %s are from %q", want, got)
		}
	}

	learnAtOnce(t, func(string) string { return "same" })
	if shopOf(t, "same") == "" {
		t.Error("the files are from different runs")
	}
	if all, _ := filepath.Glob("*"); len(all) != 3*(numShops+1) {
		t.Errorf("the folder has %q", all)
	}
}
