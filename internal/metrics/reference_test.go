package metrics_test

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/pagetest"
)

// descriptions matches the type, name and help text of a metric in the source. Only
// histograms are described directly with NewDesc.
var descriptions = regexp.MustCompile(`(?m)^[^/\n]*\b(?:metrics|prometheus)\.(Counter|Gauge|NewDesc)\("(jubatus_\w+)",\s*"([^"]+)"`)

// docs/monitoring/metrics.md lists the metrics that the source describes. TestMonitoring
// in integration/cluster compares that page with what real processes report.
func TestReferenceIsCurrent(t *testing.T) {
	var rows []string
	source := os.DirFS("../..")
	for _, folder := range []string{"cmd", "coord", "internal", "learner", "proxy", "rpc", "visor"} {
		err := fs.WalkDir(source, folder, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(source, name)
			if !strings.Contains(string(text), `("jubatus_`) {
				return err
			}
			for _, m := range descriptions.FindAllStringSubmatch(string(text), -1) {
				kind := strings.ToLower(strings.Replace(m[1], "NewDesc", "histogram", 1))
				rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |\n", m[2], kind, m[3]))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	slices.Sort(rows)
	pagetest.Check(t, "../../docs/monitoring/metrics.md", "the metrics' help texts",
		"# Metrics\n\n[Monitoring](README.md) explains how to collect them.\n\n| metric | type | meaning |\n|---|---|---|\n"+strings.Join(rows, ""))
}
