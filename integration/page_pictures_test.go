package integration

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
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
	if !ownNetwork(t) {
		return
	}
	files, err := untar(archive)
	if err != nil {
		t.Fatal(err)
	}
	n := startNetwork(t, 3)
	first := n.machines[0]
	var slots []string
	for _, m := range n.machines {
		slots = append(slots, m.ip)
	}
	location := []string{"--cluster", strings.Join(slots, ",")}
	for _, m := range n.machines {
		m.start(t, "jubavisor", location...)
	}
	first.start(t, "jubaclassifier_proxy", append([]string{"-p", "9190"}, location...)...)
	config := writeFile(t, "config.json", read(t, "docs/examples/classifier/adaptive.json"))
	group := []string{"-t", "classifier", "-n", "newsgroups"}
	first.run(t, "jubaconfig", append(append([]string{"-c", "write", "-f", config}, group...), location...)...)
	first.run(t, "jubactl", append(append([]string{"-c", "start", "-s", "jubaclassifier", "-N", "3", "-S", "16"}, group...), location...)...)
	page := "http://" + first.ip + ":9199/"
	poll.Until(t, "the first server answers", func() bool { return post(t.Context(), page+"v1/get_labels", nil) })
	browser := browse(t)
	p := open(t, browser, page+"#cluster", "light", 1280, 900)
	p.says(t, ".sub", "Three servers share one model")

	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	const examples, lanes = newsTrained, 185 * time.Second
	learned := make(chan struct{})
	load.Go(func() {
		defer close(learned)
		began := time.Now()
		for label, text := range documents(t, files, "train.dat", examples) {
			if !post(ctx, "http://"+first.ip+":9190/v1/newsgroups/train", []any{label, map[string]string{"text": letter(text)}}) {
				t.Error("an example was refused")
				return
			}
			time.Sleep(17 * time.Millisecond)
		}
		t.Logf("%d examples in %v", examples, time.Since(began).Round(time.Second))
	})

	p.says(t, "h1", "All well")
	time.Sleep(lanes) // which is how much of the past they show
	p.picture(t, "cluster")

	<-learned
	p = open(t, browser, page+"#model", "light", 1280, 1120)
	p.says(t, "h1", "% right")
	poll.Until(t, "the last examples are shared", func() bool { return strings.Count(p.text(t, ".facts"), "11,314") == 2 })
	// The open mistake must not show a person's address.
	evaluate[bool](t, p, `(async () => {
		for (const button of [...document.querySelectorAll('.miss button')].slice(1)) {
			if (/@|From:/.test(document.querySelector('.miss:has(.open)').innerText)) await button.click();
		}
		return true;
	})()`)
	p.picture(t, "model")

	p = open(t, browser, page, "light", 1280, 900)
	p.says(t, "h1", "Write something")
	p.tabTo(t, "textarea")
	p.press(t, "Which telescope do I need to see the rings of Saturn from my garden?")
	p.says(t, "h1", "Looks like")
	p.tabTo(t, "#said")
	p.press(t, "sci.space"+kb.Enter)
	p.says(t, "h1", "Looks like sci.space")
	p.says(t, ".hint", "Underlined words speak for sci.space.")
	evaluate[bool](t, p, "(document.querySelector('textarea').focus(), true)")
	p.picture(t, "try")
}

// picture writes what the page shows, in both themes.
func (p *tab) picture(t testing.TB, name string) {
	t.Helper()
	evaluate[bool](t, p, `(document.documentElement.style.setProperty('--sans', 'Inter, system-ui'), true)`)
	for _, theme := range []string{"light", "dark"} {
		_, err := chromedp.Call(p.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
			Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: theme}},
		})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(500 * time.Millisecond) // the bars move
		image, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(fmt.Sprintf("../docs/pictures/page-%s-%s.png", name, theme), image, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// post sends JSON, and reports whether the answer is a result.
func post(ctx context.Context, url string, value any) bool {
	var body []byte
	if value != nil {
		body, _ = json.Marshal(value) // it has only texts
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return false
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return false
	}
	return answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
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
