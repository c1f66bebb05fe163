package page

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// Only Teach changes a model, once for each intent, and with what the user means.
func TestPageTeaches(t *testing.T) {
	need.CI(t)
	t.Parallel()
	browser := harness.StartBrowser(t)
	open := func(t *testing.T, url string) *harness.Tab {
		return harness.OpenTab(t, browser, url, "light", 1280, 900)
	}

	t.Run("typing", func(t *testing.T) {
		for _, config := range []string{
			`{"edition": 3, "method": "adaptive", "label_timeout": 3600, "default_label": "shipping"}`,
			`{"edition": 2, "method": "adaptive"}`,
			`{"edition": 3, "method": "adaptive", "parameter": {"probabilities": true}}`,
		} {
			s := serveTickets(t, config)
			typingChangesNothing(t, s, open(t, "http://"+s.Addr+"/"))
		}
	})

	s := serveTickets(t, starterConfig)
	network := startRelay(t, s.Addr)
	p := open(t, network.URL)
	t.Run("a double click", func(t *testing.T) { doubleClickTeachesOnce(t, s, p) })
	t.Run("a similar label", func(t *testing.T) { similarLabelIsQuestioned(t, s, p) })
	t.Run("a lost connection", func(t *testing.T) { lostAnswerIsReported(t, s, p, network) })
	t.Run("a number", func(t *testing.T) {
		s := servePrices(t)
		numberHasTheModelsNotation(t, s, open(t, "http://"+s.Addr+"/"))
	})
	t.Run("a form", func(t *testing.T) {
		s := harness.TaughtServer(t, "stat")
		formTeachesOnce(t, s, open(t, "http://"+s.Addr+"/"))
	})
}

const starterConfig = `{"edition": 3, "method": "adaptive"}`

// serveTickets starts a classifier that has learned three examples of billing, and two of shipping.
func serveTickets(t *testing.T, config string) *harness.Server {
	s := harness.Serve(t, "jubaclassifier", config)
	for i := range 5 {
		s.Post(t, "/v1/train", []string{`["billing", {"text": "wrong invoice"}]`, `["shipping", {"text": "late parcel"}]`}[i%2])
	}
	return s
}

// servePrices starts a regression with the declarations of a file with decimal commas.
func servePrices(t *testing.T) *harness.Server {
	s := harness.Serve(t, "jubaregression", `{"edition": 3, "method": "adaptive", "columns": {
		"area": {"kind": "number", "notation": "1.234,5"}, "price": {"kind": "ignored", "target": true}}}`)
	for call := range 30 {
		var examples []string
		for i := range 10 {
			area := 20 + (call*10+i)*37%100
			examples = append(examples, fmt.Sprintf(`[%d, {"area": %d}]`, 10*area+i*7%10, area))
		}
		s.Post(t, "/v1/train", "["+strings.Join(examples, ",")+"]")
	}
	return s
}

var counters = regexp.MustCompile(`"(update_count|\w+_waiting)":"\d+"`)

// countersIn returns those of a status that show whether a call has left anything behind.
func countersIn(status string) string { return strings.Join(counters.FindAllString(status, -1), " ") }

// watchLabels returns a function that checks how many examples of each label a server has learned since.
func watchLabels(t *testing.T, s *harness.Server) (expectNew func(want map[string]int)) {
	read := func() (labels map[string]int) {
		if err := json.Unmarshal([]byte(s.Get(t, "/v1/get_labels")), &labels); err != nil {
			t.Fatal(err)
		}
		return labels
	}

	before := read()
	return func(want map[string]int) {
		t.Helper()
		got := read()
		for label := range got {
			got[label] -= before[label]
		}
		maps.DeleteFunc(got, func(_ string, n int) bool { return n == 0 })
		if !maps.Equal(got, want) {
			t.Errorf("the model has learned %v, want %v", got, want)
		}
	}
}

func click(t *testing.T, p *harness.Tab, selector string) {
	t.Helper()
	if err := chromedp.Do(p.Context, chromedp.Click(selector)); err != nil {
		t.Fatal(err)
	}
}

func typingChangesNothing(t *testing.T, s *harness.Server, p *harness.Tab) {
	state := func() string { return countersIn(s.Get(t, "/v1/get_status")) + s.Get(t, "/v1/get_evaluation") }
	before := state()
	p.Fill(t, "textarea", "parcel")
	p.Says(t, ".answer h1", "Looks like shipping")
	p.Fill(t, "textarea", "invoice")
	p.Says(t, ".answer h1", "Looks like billing")
	p.Says(t, ".answer .sub", "Probability: ")
	shown := p.Text(t, ".answer .sub")

	if code := p.Text(t, "section:has(.code)"); strings.Contains(code, "train") {
		t.Errorf("without a label, the page offers code that teaches:\n%s", code)
	}
	if after := state(); after != before {
		t.Errorf("typing has changed the model from\n%s\nto\n%s", before, after)
	}

	var predicted struct{ Probability float64 }
	if err := json.Unmarshal([]byte(s.Get(t, "/v1/predict?data="+`%7B%22text%22:%22invoice%22%7D`)), &predicted); err != nil {
		t.Fatal(err)
	}
	probability, _ := strconv.ParseFloat(shown[strings.LastIndex(shown, " ")+1:], 64) // 0 if it is no number
	if math.Abs(probability-predicted.Probability) > 0.001 {
		t.Errorf("the page says %q, and predict %v", shown, predicted.Probability)
	}
}

func doubleClickTeachesOnce(t *testing.T, s *harness.Server, p *harness.Tab) {
	expectNew := watchLabels(t, s)
	p.Fill(t, "textarea", "where is my parcel")
	p.Fill(t, "#said", "shipping")
	click(t, p, ".btn")
	click(t, p, ".btn") // which may come before the answer
	p.Says(t, "[aria-label=Data]", "Taught.")
	click(t, p, ".btn")
	p.Says(t, "[aria-label=Data]", "Taught.")
	expectNew(map[string]int{"shipping": 1})

	p.TabTo(t, ".outcome .link")
	p.Press(t, kb.Enter)
	poll.Until(t, "it is taught again", func() bool { return strings.Count(p.Text(t, ".taught"), "parcel") >= 2 })
	p.Says(t, "[aria-label=Data]", "Taught.")
	if err := chromedp.Do(p.Context, chromedp.DoubleClick(".outcome .link")); err != nil { // only the second click
		t.Fatal(err)
	}
	p.Says(t, "[aria-label=Data]", "Taught.")
	expectNew(map[string]int{"shipping": 2})
}

func similarLabelIsQuestioned(t *testing.T, s *harness.Server, p *harness.Tab) {
	expectNew := watchLabels(t, s)
	p.Fill(t, "textarea", "charged twice")
	p.Fill(t, "#said", "Billing")
	p.Press(t, kb.Enter)
	p.Says(t, ".problem", "Did you mean “billing”?")
	expectNew(nil)

	p.TabTo(t, ".choices button")
	p.Press(t, kb.Enter)
	p.Says(t, "[aria-label=Data]", "Taught.")
	expectNew(map[string]int{"billing": 1})
}

// The browser itself repeats a request whose connection, which it has used before, is closed without an answer.
func lostAnswerIsReported(t *testing.T, s *harness.Server, p *harness.Tab, network *relay) {
	expectNew := watchLabels(t, s)
	p.Tolerate("/v1/train")
	network.loseAnswers("train")
	p.Fill(t, "textarea", "no receipt")
	p.Fill(t, "#said", "billing")
	click(t, p, ".btn")
	p.Says(t, ".outcome.iswarm", "may or may not have learned")

	network.handle("train", nil)
	click(t, p, ".btn")
	p.Says(t, ".outcome.iswarm", "Teach it again")
	expectNew(map[string]int{"billing": 1})
}

func numberHasTheModelsNotation(t *testing.T, s *harness.Server, p *harness.Tab) {
	p.Fill(t, "input[aria-label=area]", "100,5")
	p.Says(t, ".answer .sub", "This is the estimate of price. In nine of ten cases, it is between")
	p.Says(t, ".reasons", "area")

	p.Fill(t, "#said", "a lot")
	p.Press(t, kb.Enter)
	p.Says(t, ".outcome.isbad", "Nothing was taught.")
	p.Says(t, ".reading", "The model cannot read “a lot” as a number. Write it like 1.234,5.")

	for _, typed := range [][2]string{{"1.250", "1250"}, {"650,5", "650.5"}} {
		p.Fill(t, "#said", typed[0])
		p.Says(t, "section:has(.code)", `"score": `+typed[1]+",")
		p.Press(t, kb.Enter)
		p.Says(t, ".taught", typed[0])
		if mistakes := s.Get(t, "/v1/get_evaluation"); !regexp.MustCompile(`"value":` + typed[1] + `(\.0)?,`).MatchString(mistakes) {
			t.Errorf("for %s, the model has not learned %s", typed[0], typed[1])
		}
	}
}

func formTeachesOnce(t *testing.T, s *harness.Server, p *harness.Tab) {
	p.Fill(t, "#method", "push")
	p.Fill(t, "#in-key", "load")
	p.Fill(t, "#in-value", "1")
	p.Press(t, kb.Enter+kb.End+"5")
	for range 2 {
		click(t, p, ".btn")
		p.Says(t, ".outcome", "Taught.")
	}
	if sum := strings.TrimSpace(s.Get(t, "/v1/sum?key=load")); sum != "15.0" {
		t.Errorf("the sum is %s, want 15.0", sum)
	}

	p.Fill(t, "#in-value", "2")
	p.Says(t, ".answer h1", "Choose a method")
}
