package page

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// Someone who uses only a keyboard teaches two labels, and sees the answer
// change while typing.
func TestPageByKeyboard(t *testing.T) {
	need.CI(t)
	t.Parallel()
	browser := harness.StartBrowser(t)
	s := harness.Serve(t, "jubaclassifier", harness.ReadFile(t, "docs/examples/classifier/arow.json"))
	p := harness.OpenTab(t, browser, "http://"+s.Addr+"/", "light", 1280, 900)
	p.Says(t, "h1", "Nothing learned yet")
	teach := func(text, label string) {
		p.TabTo(t, "textarea")
		p.Press(t, text)
		p.TabTo(t, "#said")
		p.Press(t, label+kb.Enter)
	}
	teach("cheap pills", "spam")
	p.Says(t, "h1", "It has learned one label: spam")
	if err := chromedp.Do(p.Context, chromedp.Reload()); err != nil { // also without what the page remembers
		t.Fatal(err)
	}
	p.Says(t, "h1", "Write something")
	teach("see you at lunch", "ham")
	p.Says(t, "h1", "Looks like ham")
	p.Says(t, ".taught", "see you at lunch")

	p.TabTo(t, "textarea")
	p.Press(t, "a", chromedp.KeyModifiers(chromedp.ModifierCtrl)) // selects all
	p.Press(t, "pills")
	p.Says(t, "h1", "Looks like spam")
	p.Says(t, ".back mark", "pills")
	p.Press(t, " xyz")
	p.Says(t, "pre", `'[{"text": "pills xyz"}]'`)

	p.TabTo(t, `nav a[href="#cluster"]`)
	p.Press(t, kb.Enter)
	p.Says(t, "nav [aria-current]", "Cluster")
}

// The page says when a model of edition 2 knows no field, or no word.
func TestPageOfUnknownData(t *testing.T) {
	need.System(t)
	t.Parallel()
	browser := harness.StartBrowser(t)
	for _, test := range []struct {
		typ                string
		examples           [][]any
		first, field, want string
	}{
		{"regression", [][]any{{0, map[string]any{"x": 1}}}, "About", ".line .name", "None of these fields"},
		{"classifier", [][]any{{"a", map[string]any{"text": "red"}}, {"b", map[string]any{"text": "blue"}}}, "Write something", "textarea", "None of these values"},
	} {
		s := harness.Serve(t, "juba"+test.typ, `{"edition": 2, "method": "adaptive"}`)
		if !harness.PostJSON(t.Context(), "http://"+s.Addr+"/v1/train", test.examples) {
			t.Fatal("the examples were refused")
		}
		p := harness.OpenTab(t, browser, "http://"+s.Addr+"/", "light", 1280, 900)
		p.Tolerate("/v1/explain")
		p.Says(t, "h1", test.first)
		p.TabTo(t, test.field)
		p.Press(t, "lunch")
		p.Says(t, ".answer .sub", test.want)
	}
}

// The page has a field with an example for each column, and judges answers on the scale of their method.
func TestPageKnowsTheModel(t *testing.T) {
	need.System(t)
	t.Parallel()
	browser := harness.StartBrowser(t)
	var readings, examples []any
	for i := range 200 { // the middle of their range is unusual
		readings = append(readings, map[string]any{"load": cmp.Or(map[int]int{50: 1000}[i], 20+i*7%11), "host": "web1", "day": "2024-05-01"})
		examples = append(examples, []any{"idle", readings[i]})
	}
	for _, test := range []struct {
		typ, method string
		data        any
		fields      string
		says        []string
		unknown     string // after the first field was renamed
	}{
		{"anomaly", "add_bulk", readings, "day=2024-05-01 host=web1 load=27", []string{"This is like the others", "3: one in a thousand"}, "Outlier score"},
		{"classifier", "train", examples, "day=2024-05-01 host=web1 load=25", []string{"It has learned one label: idle"}, "idle"},
		{"recommender", "update_row", []any{"ann", map[string]any{"alien": 5, "dune": 4}}, "alien=1", []string{"Recommended dune"}, "No user has these items"},
	} {
		config, _ := docs.Starter(test.typ)
		s := harness.Serve(t, "juba"+test.typ, string(config))
		if !harness.PostJSON(t.Context(), "http://"+s.Addr+"/v1/"+test.method, test.data) {
			t.Fatal("the data were refused")
		}
		p := harness.OpenTab(t, browser, "http://"+s.Addr+"/", "light", 1280, 900)
		for _, text := range test.says {
			p.Says(t, ".answer", text)
		}
		const fields = `[...document.querySelectorAll('.line')].map(l => l.children[0].value + '=' + l.children[1].value).join(' ')`
		if got := harness.Evaluate[string](t, p, fields); got != test.fields {
			t.Errorf("%s: the fields are %s, want %s", test.typ, got, test.fields)
		}
		p.TabTo(t, ".line .name")
		p.Press(t, "other")
		p.Says(t, ".answer", test.unknown)
	}
}

// Each example of the first start can be taught, and something like it is then
// recognized.
func TestPageExamples(t *testing.T) {
	need.System(t)
	t.Parallel()
	browser := harness.StartBrowser(t)
	for i, want := range []string{"Dutch", "versicolor", "cat"} {
		s := harness.Serve(t, "jubaclassifier", harness.ReadFile(t, "docs/examples/classifier/arow.json"))
		p := harness.OpenTab(t, browser, "http://"+s.Addr+"/", "light", 390, 800)
		p.Says(t, ".sets", "Languages")
		harness.Evaluate[bool](t, p, "(document.querySelectorAll('.sets button')["+string(rune('0'+i))+"].click(), true)")
		p.Says(t, "h1", "Looks like "+want)
	}
}

// axe-core finds no obstacles for people with disabilities: in all views, in both
// themes, on desktops and on phones.
func TestPageAccessibility(t *testing.T) {
	need.System(t)
	t.Parallel()
	checker, err := os.ReadFile(filepath.Join(harness.NodeClient(t), "node_modules/axe-core/axe.min.js"))
	if err != nil {
		t.Fatal(err)
	}
	browser := harness.StartBrowser(t)
	s := harness.Serve(t, "jubaclassifier", harness.ReadFile(t, "docs/examples/classifier/arow.json"))
	for _, theme := range []string{"light", "dark"} {
		for _, width := range []int64{1280, 390} {
			p := harness.OpenTab(t, browser, "http://"+s.Addr+"/", theme, width, 900)
			harness.Evaluate[bool](t, p, string(checker)+"; true")
			check := func(state string) {
				t.Helper()
				for _, v := range violations(t, p) {
					t.Errorf("%s, %s, %d px: %s", state, theme, width, v)
				}
			}
			show := func(view, selector, text string) {
				t.Helper()
				harness.Evaluate[bool](t, p, "(location.hash = '"+view+"', true)")
				p.Says(t, selector, text)
				check(view)
			}
			if theme == "light" && width == 1280 {
				p.Says(t, "h1", "Nothing learned yet")
				check("first start")
				harness.Evaluate[bool](t, p, "(document.querySelector('.sets button').click(), true)")
			} else {
				p.Says(t, "h1", "Write something")
				check("empty")
				harness.Evaluate[bool](t, p, `(() => {
					const text = document.querySelector('textarea');
					text.value = 'De trein naar het dorp is er.';
					text.dispatchEvent(new Event('input'));
					return true;
				})()`)
			}
			p.Says(t, "h1", "Looks like Dutch")
			p.Says(t, ".hint", "Underlined words speak for Dutch.")
			check("answer")
			show("model", "h1", "% right")
			show("cluster", "h1", "One server")
		}
	}
}

// violations lists what axe-core finds.
func violations(t testing.TB, p *harness.Tab) (found []string) {
	t.Helper()
	text := harness.Evaluate[string](t, p, "axe.run().then(r => JSON.stringify(r.violations))")
	var all []struct {
		ID, Help string
		Nodes    []struct{ HTML, FailureSummary string }
	}
	if err := json.Unmarshal([]byte(text), &all); err != nil {
		t.Fatal(err)
	}
	for _, v := range all {
		for _, n := range v.Nodes {
			found = append(found, strings.Join([]string{v.ID, v.Help, n.HTML, n.FailureSummary}, "\n  "))
		}
	}
	return found
}
