package harness

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// Tab is a page that is open in Chromium.
type Tab struct {
	Context context.Context
	mu      sync.Mutex
	printed []string // errors and warnings on the console
	refused []string // parts of the URLs whose requests are expected to fail; guarded by mu
}

// StartBrowser starts Chromium without a window. Its tabs do not share anything with the
// user's browser.
func StartBrowser(t testing.TB) context.Context {
	t.Helper()
	need.Long(t)
	need.NoRace(t, LongScenario)
	need.Tools(t, "chromium")
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.DisableGPU, chromedp.Flag("user-data-dir", t.TempDir()),
		chromedp.Env("XDG_CONFIG_HOME="+Scratch, "XDG_CACHE_HOME="+Scratch),
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // Chromium's sandbox does not start as root
	}
	allocator, end := chromedp.NewExecAllocator(context.Background(), options...)
	browser, closeBrowser := chromedp.NewContext(allocator)
	t.Cleanup(func() {
		if err := chromedp.Cancel(browser); err != nil {
			t.Log("close the browser: ", err)
		}
		closeBrowser()
		end()
	})
	if err := chromedp.Do(browser); err != nil {
		t.Fatal("start Chromium: ", err)
	}
	return browser
}

// OpenTab opens a page in a theme, light or dark. The test fails if anything goes
// wrong in the page.
func OpenTab(t testing.TB, browser context.Context, url, theme string, width, height int64) *Tab {
	t.Helper()
	ctx, closeTab := chromedp.NewContext(browser)
	p := &Tab{Context: ctx, refused: []string{"/estimate_quantiles"}} // only its refusal shows that a model has too few errors
	messages := chromedp.Console(ctx)
	read := make(chan struct{})
	go func() {
		defer close(read)
		for m, err := range messages {
			if err != nil {
				return
			}
			if m.IsException() || m.Type == "error" || m.Type == "warning" {
				p.mu.Lock()
				tolerated := slices.ContainsFunc(p.refused, func(part string) bool { return strings.Contains(m.URL, part) })
				if m.IsException() || !tolerated {
					p.printed = append(p.printed, m.String()+" "+m.URL)
				}
				p.mu.Unlock()
			}
		}
	}()
	t.Cleanup(func() {
		if t.Failed() {
			text, _ := chromedp.Run(ctx, chromedp.Evaluate[string]("document.body.innerText")) // the tab may be closed
			t.Logf("the page says %.1000q", text)
		}
		closeTab()
		<-read
		if text := p.console(); text != "" {
			t.Errorf("%s prints on the console:\n%s", url, text)
		}
	})
	_, err := chromedp.Call(ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: theme}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := chromedp.Do(ctx, chromedp.EmulateViewport(width, height), chromedp.Navigate(url)); err != nil {
		t.Fatalf("open %s: %v", url, err)
	}
	return p
}

// Tolerate ignores the failures of the requests whose URLs contain a text. It does not ignore exceptions.
func (p *Tab) Tolerate(part string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refused = append(p.refused, part)
}

func (p *Tab) console() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Join(p.printed, "\n")
}

// Text returns what the first element for a selector says, or nothing if there is
// none.
func (p *Tab) Text(t testing.TB, selector string) string {
	t.Helper()
	return Evaluate[string](t, p, "document.querySelector(`"+selector+"`)?.innerText ?? ''")
}

// Says waits until an element contains a text.
func (p *Tab) Says(t testing.TB, selector, text string) {
	t.Helper()
	poll.Until(t, selector+" says "+text, func() bool { return strings.Contains(p.Text(t, selector), text) })
}

// Press presses keys, one after the other. Special keys are in package kb.
func (p *Tab) Press(t testing.TB, keys string, options ...chromedp.KeyOption) {
	t.Helper()
	if err := chromedp.Do(p.Context, chromedp.KeyEvent(keys, options...)); err != nil {
		t.Fatal(err)
	}
}

// TabTo presses Tab until an element has the focus.
func (p *Tab) TabTo(t testing.TB, selector string) {
	t.Helper()
	for range 60 {
		if Evaluate[bool](t, p, "document.activeElement.matches(`"+selector+"`)") {
			return
		}
		p.Press(t, kb.Tab)
	}
	t.Fatalf("the key Tab does not lead to %s", selector)
}

// Evaluate runs a JavaScript expression, waits for its promise if it is one, and
// returns the value.
func Evaluate[T any](t testing.TB, p *Tab, expression string) T {
	t.Helper()
	value, err := chromedp.Run(p.Context, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	if err != nil {
		t.Fatalf("%.200s: %v", expression, err)
	}
	return value
}

// Fill waits for a field, and replaces its value.
func (p *Tab) Fill(t *testing.T, selector, value string) {
	arguments, _ := json.Marshal([]string{selector, value}) // it has only texts
	poll.Until(t, "the page has "+selector, func() bool {
		return Evaluate[bool](t, p, `(([selector, value]) => {
			const field = document.querySelector(selector);
			if (!field) return false;
			field.value = value;
			field.focus();
			return ['input', 'change'].every(name => field.dispatchEvent(new Event(name)));
		})(`+string(arguments)+")")
	})
}
