package page

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// picturesVariable makes TestPagePictures run.
const picturesVariable = "JUBATUS_TAKE_PICTURES"

// TestPagePictures takes the pictures of the web page in docs/pictures: three
// machines learn 20 Newsgroups through a proxy, which takes four minutes.
func TestPagePictures(t *testing.T) {
	if os.Getenv(picturesVariable) == "" {
		t.Skip(picturesVariable + "=1 takes the pictures of the web page for the documentation")
	}
	archive := need.Data(t, "20news-bydate.tar.gz")
	if !harness.OwnNetwork(t) {
		return
	}
	files, err := harness.Untar(archive)
	if err != nil {
		t.Fatal(err)
	}
	n := harness.StartNetwork(t, 3)
	first := n.Machines[0]
	var slots []string
	for _, m := range n.Machines {
		slots = append(slots, m.IP)
	}
	location := []string{"--cluster", strings.Join(slots, ",")}
	for _, m := range n.Machines {
		m.Start(t, "jubavisor", location...)
	}
	first.Start(t, "jubaclassifier_proxy", append([]string{"-p", "9190"}, location...)...)
	config := harness.WriteFile(t, "config.json", harness.ReadFile(t, "docs/examples/classifier/adaptive.json"))
	group := []string{"-t", "classifier", "-n", "newsgroups"}
	first.Run(t, "jubaconfig", append(append([]string{"-c", "write", "-f", config}, group...), location...)...)
	first.Run(t, "jubactl", append(append([]string{"-c", "start", "-s", "jubaclassifier", "-N", "3", "-S", "16"}, group...), location...)...)
	page := "http://" + first.IP + ":9199/"
	poll.Until(t, "the first server answers", func() bool { return harness.PostJSON(t.Context(), page+"v1/get_labels", nil) })
	browser := harness.StartBrowser(t)
	p := harness.OpenTab(t, browser, page+"#cluster", "light", 1280, 900)
	p.Says(t, ".sub", "Three servers share one model")

	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	const examples, lanes = harness.NewsTrained, 185 * time.Second
	learned := make(chan struct{})
	load.Go(func() {
		defer close(learned)
		began := time.Now()
		for label, text := range harness.Documents(t, files, "train.dat", examples) {
			if !harness.PostJSON(ctx, "http://"+first.IP+":9190/v1/newsgroups/train", []any{label, map[string]string{"text": letter(text)}}) {
				t.Error("an example was refused")
				return
			}
			time.Sleep(17 * time.Millisecond)
		}
		t.Logf("%d examples in %v", examples, time.Since(began).Round(time.Second))
	})

	p.Says(t, "h1", "All well")
	time.Sleep(lanes) // which is how much of the past they show
	takePicture(t, p, "cluster")

	<-learned
	p = harness.OpenTab(t, browser, page+"#model", "light", 1280, 1120)
	p.Says(t, "h1", "% right")
	poll.Until(t, "the last examples are shared", func() bool { return strings.Count(p.Text(t, ".facts"), "11,314") == 2 })
	// The open mistake must not show a person's address.
	harness.Evaluate[bool](t, p, `(async () => {
		for (const button of [...document.querySelectorAll('.miss button')].slice(1)) {
			if (/@|From:/.test(document.querySelector('.miss:has(.open)').innerText)) await button.click();
		}
		return true;
	})()`)
	takePicture(t, p, "model")

	p = harness.OpenTab(t, browser, page, "light", 1280, 900)
	p.Says(t, "h1", "Write something")
	p.TabTo(t, "textarea")
	p.Press(t, "Which telescope do I need to see the rings of Saturn from my garden?")
	p.Says(t, "h1", "Looks like")
	p.TabTo(t, "#said")
	p.Press(t, "sci.space"+kb.Enter)
	p.Says(t, "h1", "Looks like sci.space")
	p.Says(t, ".hint", "Underlined words speak for sci.space.")
	harness.Evaluate[bool](t, p, "(document.querySelector('textarea').focus(), true)")
	takePicture(t, p, "try")
}

// takePicture writes what the page shows, in both themes.
func takePicture(t testing.TB, p *harness.Tab, name string) {
	t.Helper()
	harness.Evaluate[bool](t, p, `(document.documentElement.style.setProperty('--sans', 'Inter, system-ui'), true)`)
	for _, theme := range []string{"light", "dark"} {
		_, err := chromedp.Call(p.Context, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
			Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: theme}},
		})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(500 * time.Millisecond) // the bars move
		image, err := chromedp.Run(p.Context, chromedp.CaptureScreenshot())
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(harness.Path(fmt.Sprintf("docs/pictures/page-%s-%s.png", name, theme)), image, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

var (
	subjects = regexp.MustCompile(`(?m)^Subject: (?:Re: )?(.*)$`)
	quotes   = regexp.MustCompile(`(?m)^(?:>.*|.*writes:)$`)
)

// letter returns the subject and the text of a message, without what it quotes.
func letter(message []byte) string {
	head, text, _ := strings.Cut(string(message), "\n\n")
	if subject := subjects.FindStringSubmatch(head); subject != nil {
		text = subject[1] + "\n" + text
	}
	return strings.TrimSpace(quotes.ReplaceAllString(text, ""))
}
