package integration

import (
	"context"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
)

// tab is a page that is open in Chromium.
type tab struct {
	ctx     context.Context
	mu      sync.Mutex
	printed []string // errors and warnings on the console
	refused string   // the end of the URL whose refusal by the server is expected, if any; guarded by mu
}

// browse starts Chromium without a window. Its tabs do not share anything with the
// user's browser.
func browse(t testing.TB) context.Context {
	t.Helper()
	need.Long(t)
	need.NoRace(t, longScenario)
	need.Tools(t, "chromium")
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.DisableGPU, chromedp.Flag("user-data-dir", t.TempDir()),
		chromedp.Env("XDG_CONFIG_HOME="+scratch, "XDG_CACHE_HOME="+scratch),
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // Chromium refuses to start as root with it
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

// open opens a page in a theme, light or dark. The test fails if anything goes
// wrong in the page.
func open(t testing.TB, browser context.Context, url, theme string, width, height int64) *tab {
	t.Helper()
	ctx, closeTab := chromedp.NewContext(browser)
	p := &tab{ctx: ctx}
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
				if p.refused == "" || !strings.HasSuffix(m.URL, p.refused) {
					p.printed = append(p.printed, m.String()+" "+m.URL)
				}
				p.mu.Unlock()
			}
		}
	}()
	t.Cleanup(func() {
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

// tolerate ignores that the server refuses the calls whose URL ends in some way.
func (p *tab) tolerate(suffix string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refused = suffix
}

func (p *tab) console() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Join(p.printed, "\n")
}

// text returns what the first element for a selector says, or nothing if there is
// none.
func (p *tab) text(t testing.TB, selector string) string {
	t.Helper()
	return evaluate[string](t, p, "document.querySelector(`"+selector+"`)?.innerText ?? ''")
}

// says waits until an element contains a text.
func (p *tab) says(t testing.TB, selector, text string) {
	t.Helper()
	poll.Until(t, selector+" says "+text, func() bool { return strings.Contains(p.text(t, selector), text) })
}

// press presses keys, one after the other. Special keys are in package kb.
func (p *tab) press(t testing.TB, keys string, options ...chromedp.KeyOption) {
	t.Helper()
	if err := chromedp.Do(p.ctx, chromedp.KeyEvent(keys, options...)); err != nil {
		t.Fatal(err)
	}
}

// tabTo presses Tab until an element has the focus.
func (p *tab) tabTo(t testing.TB, selector string) {
	t.Helper()
	for range 60 {
		if evaluate[bool](t, p, "document.activeElement.matches(`"+selector+"`)") {
			return
		}
		p.press(t, kb.Tab)
	}
	t.Fatalf("the key Tab does not lead to %s", selector)
}

// evaluate runs a JavaScript expression, waits for its promise if it is one, and
// returns the value.
func evaluate[T any](t testing.TB, p *tab, expression string) T {
	t.Helper()
	value, err := chromedp.Run(p.ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	if err != nil {
		t.Fatalf("%.200s: %v", expression, err)
	}
	return value
}
