package page

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/fetch"
	cdp "github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// A page stays open while its server is slow, stops, returns, and gives its port to another model.
func TestPageFollowsItsServer(t *testing.T) {
	need.CI(t)
	t.Parallel()
	browser := harness.StartBrowser(t)
	s := serveTickets(t, starterConfig)
	network := startRelay(t, s.Addr)
	p := harness.OpenTab(t, browser, network.URL, "light", 1280, 900)
	p.Tolerate(network.URL)
	p.Fill(t, "textarea", "invoice")
	p.Says(t, ".answer h1", "Looks like billing")

	release := network.delay("classify")
	p.Fill(t, "textarea", "parcel")
	p.Says(t, ".answer h1", "Asking")
	expectNoText(t, p, "billing")
	release()
	p.Says(t, ".answer h1", "Looks like shipping")

	s.Post(t, "/v1/clear", "")
	p.Says(t, ".notice", "The model was cleared or replaced.")
	p.Says(t, ".answer h1", "Nothing learned yet")

	s.Stop(t)
	p.Says(t, ".notice.bad", "does not answer")
	s = serveTickets(t, `{"method": "AROW", "parameter": {"regularization_weight": 1.0}, "converter": "auto"}`)
	p.Fill(t, "textarea", "wrong invoice")
	network.leadTo(s.Addr)
	p.Says(t, ".answer h1", "Looks like billing")
	p.Says(t, ".notice", "another configuration, with the method AROW")
	expectNoText(t, p, "does not answer")

	teachingAnotherModelIsRefused(t, p, network)

	network.leadTo(servePrices(t).Addr)
	s.Stop(t)
	p.Says(t, ".notice", "Another model answers here now: of the type regression.")
	p.Says(t, ".answer h1", "About")
	p.Says(t, ".say", "It was")
}

// teachingAnotherModelIsRefused presses Teach before the page can notice that another classifier answers.
func teachingAnotherModelIsRefused(t *testing.T, p *harness.Tab, network *relay) {
	other := serveTickets(t, starterConfig)
	expectNew := watchLabels(t, other)
	p.Fill(t, "#said", "billing")

	release := network.delay("get_config")
	network.leadTo(other.Addr)
	click(t, p, ".btn")
	release()
	p.Says(t, ".outcome.isbad", "Nothing was taught. The model has just changed.")
	expectNew(nil)
}

func expectNoText(t *testing.T, p *harness.Tab, text string) {
	t.Helper()
	if all := p.Text(t, "body"); strings.Contains(all, text) {
		t.Errorf("the page says %q:\n%s", text, all)
	}
}

func showView(t *testing.T, p *harness.Tab, name string) {
	harness.Evaluate[bool](t, p, "(location.hash = '"+name+"', true)")
}

// A page stays open while a cluster's model is rolled back, promoted, deleted and created again, and while its token is removed.
func TestPageFollowsItsModel(t *testing.T) {
	need.CI(t)
	t.Parallel()
	browser := harness.StartBrowser(t)
	s := harness.StartLocalMachine(t)
	harness.ExpectOutput(t, 0, "m answers", "model", "create", "m", "--type", "classifier", "--servers", "1", "--keep_every", "1s")
	url := "http://" + s.Gateway + "/?type=classifier&name=m"
	s.Teach(t, 20, "spam", "ham") // an empty model has no answers
	s.Teach(t, 600, "spam", "ham")

	p := harness.OpenTab(t, browser, url+"#model", "light", 1280, 900)
	p.Tolerate(s.Gateway)
	followsRollback(t, s, p)
	showView(t, p, "cluster")
	followsPromotion(t, s, p)

	harness.ExpectOutput(t, 0, "deleted", "model", "delete", "m", "--yes")
	p.Says(t, "h1", "The model m is gone")
	p.Says(t, "main a[href='./']", "list of models")
	expectNoText(t, p, "does not answer")

	harness.ExpectOutput(t, 0, "m answers", "model", "create", "m", "--type", "classifier", "--servers", "1")
	p.Says(t, "h1", "Too early to tell")
	p.Says(t, ".notice", "Another model was created under this name")

	followsToken(t, s, p, url)
}

func followsRollback(t *testing.T, s *harness.LocalMachine, p *harness.Tab) {
	var good uint64
	poll.Until(t, "a version has all examples", func() bool {
		for _, v := range harness.HistoryOf(t, "m") {
			if v.Examples == 620 {
				good = v.Number
			}
		}
		return good > 0
	})
	s.Teach(t, 100, "spam", "ham") // so that the version is before the point that has the drift
	s.Teach(t, 600, "ham", "spam")
	p.Says(t, ".changed code", "jubatus model rollback m --to")

	harness.ExpectOutput(t, 0, "is back", "model", "rollback", "m", "--to", fmt.Sprint(good), "--yes")
	p.Says(t, ".notice", fmt.Sprint("The model was rolled back to v", good))
	p.Says(t, "h1", fmt.Sprint("Back at v", good))
	p.Says(t, ".lead .sub", "That version was 100 % right.")
	p.Says(t, ".legend", "versions kept")

	s.Teach(t, 200, "spam", "ham")
	p.Says(t, ".reloaded", "The black line marks that.")
	expectNoText(t, p, "jubatus model rollback")
	if end := harness.Evaluate[string](t, p, "document.querySelector('.plot').ariaLabel"); !strings.Contains(end, "to 100 % now") {
		t.Errorf("the curve goes %s", end)
	}
}

func followsPromotion(t *testing.T, s *harness.LocalMachine, p *harness.Tab) {
	harness.ExpectOutput(t, 0, "", "model", "try", "m", "--config", harness.WriteFile(t, "arow.json",
		`{"method": "AROW", "parameter": {"regularization_weight": 1.0}, "converter": "auto"}`))
	s.Teach(t, 100, "spam", "ham")
	harness.ExpectOutput(t, 0, "The challenger answers", "model", "promote", "m", "--yes", "--force")
	p.Says(t, ".notice", "The challenger was promoted")
	p.Says(t, ".notice", "with the method AROW")
	p.Says(t, ".health", "1 server, well")
	p.Says(t, ".tbl", "gateway, this page")

	showView(t, p, "model")
	p.Says(t, ".facts", "AROW")
}

// followsToken enters tokens as the browser's password, behind a reverse proxy.
func followsToken(t *testing.T, s *harness.LocalMachine, p *harness.Tab, url string) {
	dialog := answerPasswordDialogs(t, p)
	visit := func(password string) {
		dialog.password.Store(&password)
		if err := chromedp.Do(p.Context, chromedp.Navigate("about:blank"), chromedp.Navigate(url)); err != nil {
			t.Fatal(err)
		}
	}
	add := func(name string, options ...string) string {
		token := strings.TrimSpace(harness.ExpectOutput(t, 0, "", append([]string{"token", "add", "--name", name}, options...)...))
		poll.Until(t, "the token is valid", func() bool {
			status, _ := s.Request("/v1/m/get_labels", "", "X-Forwarded-For", "192.0.2.1", "Authorization", "Bearer "+token)
			return status == http.StatusOK
		})
		return token
	}

	visit("wrong")
	p.Says(t, "main", "enter the token as the password")

	visit(add("scoped", "--role", "query", "--model", "m"))
	p.Says(t, "main", "enter the token as the password")

	visit(add("read", "--role", "read"))
	p.Says(t, ".say", "Teaching needs the role write.")
	p.Says(t, ".code", `-H "Authorization: Bearer $JUBATUS_TOKEN"`)
	showView(t, p, "cluster")
	p.Says(t, ".log", "127.0.0.1")

	asker, asked := add("query", "--role", "query"), dialog.shown.Load()
	harness.ExpectOutput(t, 0, "", "token", "remove", "read")
	p.Says(t, "h1", "The token no longer works")
	expectNoText(t, p, "127.0.0.1")
	if dialog.shown.Load() != asked {
		t.Error("the browser has asked for a password, and the rows have stayed on the page meanwhile")
	}

	dialog.password.Store(&asker)
	click(t, p, "main button")
	p.Says(t, ".low", "The log needs the role read.")
}

// passwordDialog stands for the user in the browser's dialog.
type passwordDialog struct {
	password atomic.Pointer[string] // to enter the next time; after that, the dialog is canceled
	shown    atomic.Int32
}

// answerPasswordDialogs also marks the requests of a tab like a reverse proxy, so that they need a token.
func answerPasswordDialogs(t *testing.T, p *harness.Tab) *passwordDialog {
	dialog := &passwordDialog{}
	paused, challenges := chromedp.Events(p.Context, fetch.RequestPaused), chromedp.Events(p.Context, fetch.AuthRequired)

	// The calls fail for requests that the page has aborted, and the events end with the tab.
	var answering sync.WaitGroup
	answering.Go(func() {
		for e, err := range paused {
			if err != nil {
				return
			}
			_, _ = chromedp.Call(p.Context, fetch.ContinueRequest, fetch.ContinueRequestParams{RequestID: e.RequestID})
		}
	})
	answering.Go(func() {
		for e, err := range challenges {
			if err != nil {
				return
			}
			dialog.shown.Add(1)
			response := &fetch.AuthChallengeResponse{Response: "CancelAuth"}
			if password := dialog.password.Swap(nil); password != nil {
				response = &fetch.AuthChallengeResponse{Response: "ProvideCredentials", Username: "any", Password: *password}
			}
			_, _ = chromedp.Call(p.Context, fetch.ContinueWithAuth, fetch.ContinueWithAuthParams{RequestID: e.RequestID, AuthChallengeResponse: response})
		}
	})
	t.Cleanup(func() {
		_ = chromedp.Cancel(p.Context) // the tab is closed in any case
		answering.Wait()
	})

	_, enabled := chromedp.Call(p.Context, fetch.Enable, fetch.EnableParams{HandleAuthRequests: new(true)})
	_, marked := chromedp.Call(p.Context, cdp.SetExtraHTTPHeaders, cdp.SetExtraHTTPHeadersParams{Headers: cdp.Headers{"X-Forwarded-For": "192.0.2.1"}})
	if err := cmp.Or(enabled, marked); err != nil {
		t.Fatal(err)
	}
	return dialog
}
