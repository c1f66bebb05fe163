package page

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// The view Model marks new versions without a reload, draws the challenger, and says how to go
// back to the time before a drift. With -artifacts, the test leaves pictures.
func TestPageShowsVersions(t *testing.T) {
	need.CI(t)
	t.Parallel()
	browser := harness.StartBrowser(t)
	s := harness.StartLocalMachine(t)
	harness.ExpectOutput(t, 0, "m answers", "model", "create", "m", "--type", "classifier", "--servers", "1", "--keep_every", "1s")
	url := "http://" + s.Gateway + "/?type=classifier&name=m#model"
	s.Teach(t, 20, "spam", "ham") // an empty model has no answers
	s.Teach(t, 580, "spam", "ham")
	p := harness.OpenTab(t, browser, url, "light", 1280, 900)
	p.Says(t, "h1", "% right")

	harness.ExpectOutput(t, 0, "", "model", "try", "m", "--config", harness.WriteFile(t, "arow.json",
		`{"method": "AROW", "parameter": {"regularization_weight": 1.0}, "converter": "auto"}`))
	var good int // a version that has no flipped label
	poll.Until(t, "there is a version", func() bool {
		s.Teach(t, 50, "spam", "ham")
		var versions []struct{ Version, Examples int }
		if err := json.Unmarshal([]byte(harness.ExpectOutput(t, 0, "[", "model", "history", "m", "--format", "json")), &versions); err != nil {
			t.Fatal(err)
		}
		for _, v := range versions {
			if v.Examples >= 600 {
				good = v.Version
			}
		}
		return good > 0
	})
	s.Teach(t, 600, "spam", "ham")
	s.Teach(t, 600, "ham", "spam")

	var want int
	poll.Until(t, "the drift is found", func() bool { want = versionBeforeDrift(t, s); return want > 0 })
	if want < good {
		t.Errorf("the last version before the drift is %d, want at least %d", want, good)
	}
	showsVersions(t, p, want, "light")
	showsVersions(t, harness.OpenTab(t, browser, url, "dark", 1280, 900), want, "dark")
	showsVersions(t, harness.OpenTab(t, browser, url, "light", 390, 900), want, "phone")
}

// versionBeforeDrift returns the last version of m before its last drift, or 0.
func versionBeforeDrift(t testing.TB, s *harness.LocalMachine) (version int) {
	t.Helper()
	var found struct {
		Curve    []struct{ Until, Drifts float64 }
		Versions []struct {
			Version int
			Time    time.Time
		}
	}
	for _, path := range []string{"/evaluation", "/history"} {
		status, text := s.Request(path+"?type=classifier&name=m", "")
		if err := json.Unmarshal([]byte(text), &found); status != http.StatusOK || err != nil {
			t.Fatalf("%s: %d %.300s, %v", path, status, text, err)
		}
	}
	for i := 1; i < len(found.Curve); i++ {
		for _, v := range found.Versions {
			if found.Curve[i].Drifts > 0 && float64(v.Time.UnixMilli())/1000 <= found.Curve[i-1].Until {
				version = v.Version
			}
		}
	}
	return version
}

// showsVersions checks the curve of m, which has a challenger and a drift after a version.
func showsVersions(t *testing.T, p *harness.Tab, version int, picture string) {
	t.Helper()
	command := fmt.Sprint("jubatus model rollback m --to ", version)
	poll.Until(t, "the page says "+command, func() bool { return p.Text(t, ".changed code") == command })
	p.Says(t, ".legend .challenger", "% right over the last 500 examples")
	if got, want := p.Text(t, ".plot .named"), fmt.Sprint("v", version); got != want {
		t.Errorf("%s: the curve marks %q, want %s", picture, got, want)
	}
	for what, expression := range map[string]string{
		"both curves end together":          `Math.abs(box('.challenger').right - box('.curve').right) < 1`,
		"the challenger is within the plot": `box('.challenger').width > 10 && box('.challenger').left > box('svg').left - 2`,
		"a version is left of the drift":    `box('.kept').left < box('.drift').right`,
		"no labels overlap":                 `labels.every((l, i) => !i || labels[i - 1].right <= l.left)`,
		"the page does not scroll sideways": `document.documentElement.scrollWidth <= document.documentElement.clientWidth`,
	} {
		if !harness.Evaluate[bool](t, p, `(() => {
			const box = selector => document.querySelector('.plot ' + selector).getBoundingClientRect();
			const labels = [...document.querySelectorAll('.plot .version')].map(l => l.getBoundingClientRect());
			return `+expression+`;
		})()`) {
			t.Errorf("%s: it is not true that %s", picture, what)
		}
	}
	image, err := chromedp.Run(p.Context, chromedp.CaptureScreenshot())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(t.ArtifactDir(), "versions-"+picture+".png"), image, 0o644); err != nil {
		t.Fatal(err)
	}
}
