package page

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	cdp "github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	tables "github.com/jubatus/jubatus-go/rpc/service"
)

// pageCase is a model, and what its page must say.
type pageCase struct {
	columns bool                              // whether it declares that weights have decimal commas
	update  func(i int) (method, body string) // for i below updates
	updates int                               // pageUpdates by default
	typed   [][2]string                       // selectors and values in the view Try
	try     []pageFact
	model   []pageFact
}

// pageFact is a call by HTTP, and a JavaScript expression that turns its result r into a part of the page's text.
type pageFact struct{ method, body, text string }

const (
	pageUpdates = 60
	weightField = "input[aria-label=weight_of_the_parcel_in_kilograms]"
	heavyParcel = `{"weight_of_the_parcel_in_kilograms": "38,25"}`
	longName    = "a_name_that_is_far_wider_than_the_screen_of_any_phone_"
)

func parcel(i int) string {
	return fmt.Sprintf(`{"weight_of_the_parcel_in_kilograms": %d.25}`, i*7%pageUpdates)
}

var (
	typedWeight = [][2]string{{weightField, "38,25"}}
	testedCount = pageFact{"get_evaluation", "", "`Tested ${r.examples} since`"}
)

var pageCases = map[string]pageCase{
	"classifier": {
		columns: true, typed: typedWeight,
		update: func(i int) (string, string) {
			return "train", fmt.Sprintf(`["%s%v", %s]`, longName, i*7%pageUpdates > 15, parcel(i))
		},
		try:   []pageFact{{"classify", "[" + heavyParcel + "]", "`Looks like ${r[0].sort((a, b) => b.score - a.score)[0].label}`"}},
		model: []pageFact{testedCount, {"get_labels", "", "`Examples learned ${Object.values(r).reduce((a, b) => a + b)} Labels 2`"}},
	},
	"regression": {
		columns: true, typed: typedWeight,
		update: func(i int) (string, string) { return "train", fmt.Sprintf(`[%d, %s]`, i*7%pageUpdates, parcel(i)) },
		try:    []pageFact{{"estimate", "[" + heavyParcel + "]", "`About ${short(r[0])} `"}},
		model:  []pageFact{testedCount},
	},
	"recommender": {
		typed: [][2]string{{"#user", "user29"}},
		update: func(i int) (string, string) {
			return "update_row", fmt.Sprintf(`["user%d", {"%s%d": 1}]`, i/2, longName, i%3)
		},
		try: []pageFact{
			{"decode_row", `"user29"`, "`2 items of this user rating ${Object.entries(r).flat().join(' ')}`"},
			{"recommend_from_id", `["user29", 1]`, "`Recommended for this user ${r[0].id}`"},
		},
		model: []pageFact{{"get_all_rows", "", "`Users ${r.length}`"}},
	},
	"nearest_neighbor": {
		columns: true, typed: typedWeight,
		update: func(i int) (string, string) { return "set_row", fmt.Sprintf(`["%s%d", %s]`, longName, i, parcel(i)) },
		try:    []pageFact{{"similar_row_from_datum", "[" + heavyParcel + ", 1]", "`Most like ${r[0].id} `"}},
	},
	"anomaly": {
		updates: 300, columns: true, typed: [][2]string{{weightField, "9.000.000,5"}},
		update: func(i int) (string, string) {
			if i == 299 {
				return "add", strings.Replace(heavyParcel, "38", "90000", 1)
			}
			return "add", parcel(i)
		},
		try:   []pageFact{{"calc_score", strings.Replace(heavyParcel, "38,25", "9.000.000,5", 1), "r >= 3 && 'This is unlike the others'"}},
		model: []pageFact{{"get_anomalies", "", "Object.values(r)[0].reasons[0].text"}},
	},
	"clustering": {
		columns: true, typed: typedWeight,
		update: func(i int) (string, string) { return "push", fmt.Sprintf(`["%d", %s]`, i, parcel(i)) },
		try:    []pageFact{{"get_nearest_cluster", heavyParcel, "`cluster ${r.cluster} Its distance from the center is ${short(r.distance)}.`"}},
		model:  []pageFact{{"get_k_center", "", "`${r.length} clusters`"}},
	},
	"weight": {
		columns: true, typed: typedWeight,
		update: func(i int) (string, string) { return "update", parcel(i) },
		try:    []pageFact{{"calc_weight", heavyParcel, "`${r[0].key} ${score(r[0].value)}`"}},
	},
	"stat": {
		typed:  [][2]string{{"#method", "sum"}, {"#in-key", "load"}},
		update: func(i int) (string, string) { return "push", fmt.Sprintf(`["load", %d]`, i) },
		try:    []pageFact{{"sum", `"load"`, "String(r)"}},
	},
	"graph": {
		typed: [][2]string{{"#method", "get_node"}, {"#in-node_id", "hub"}},
		update: func(i int) (string, string) {
			return "create_edge", fmt.Sprintf(`["hub", {"source": "hub", "target": "node%d"}]`, i)
		},
		try: []pageFact{{"get_node", `"hub"`, "r.out_edges.join(', ')"}},
	},
	"burst": {
		typed:  [][2]string{{"#method", "get_all_keywords"}},
		update: func(i int) (string, string) { return "add_keyword", fmt.Sprintf(`["%s%d", 2, 1]`, longName, i) },
		try:    []pageFact{{"get_all_keywords", "", "r.at(-1).keyword"}},
	},
	"bandit": {
		typed: [][2]string{{"#method", "get_arms"}},
		update: func(i int) (string, string) {
			if i < 2 {
				return "register_arm", fmt.Sprintf(`"%s%d"`, longName, i)
			}
			return "train", fmt.Sprintf(`[["%s%d", %d, {}]]`, longName, i%2, i%2)
		},
		try:   []pageFact{{"get_arms", "", "`\"trials\": ${Object.values(r)[0].trials}`"}},
		model: []pageFact{{"get_evaluation", "", "`Rewards ${r.rewards} since`"}, {"get_arms", "", "`${Object.values(r)[0].trials} trials`"}},
	},
}

// Each view of every engine fits a desktop and a phone, and has the answers and counts of HTTP.
func TestPageOfEachEngine(t *testing.T) {
	need.System(t)
	t.Parallel()
	browser := harness.StartBrowser(t)

	for _, table := range tables.Services() {
		t.Run(table.Type, func(t *testing.T) {
			c := pageCases[table.Type]
			s := harness.Serve(t, "juba"+table.Type, c.config(table.Type))
			m := pageModel{pageCase: c, LocalMachine: &harness.LocalMachine{Gateway: s.Addr}, path: "/v1/"}
			m.teach(t)
			state := func() string { return countersIn(s.Get(t, "/v1/get_status")) + s.Get(t, "/evaluation") }
			before := state()
			m.visit(t, m.open(t, browser), "One server")
			if after := state(); after != before {
				t.Errorf("looking and typing have changed the model from\n%s\nto\n%s", before, after)
			}
		})
	}
	t.Run("cluster", func(t *testing.T) { pagesOfCluster(t, browser) })
}

// pagesOfCluster visits four models with a token, and one of them again after a machine has stopped.
func pagesOfCluster(t *testing.T, browser context.Context) {
	machines := harness.StartLocalCluster(t)
	writer, asker := remoteHeaders(t, machines[0], "write"), remoteHeaders(t, machines[0], "query")

	models := map[string]pageModel{}
	for _, typ := range []string{"classifier", "recommender", "nearest_neighbor", "anomaly"} {
		c, name := pageCases[typ], "parcels_of_the_"+typ
		harness.ExpectOutput(t, 0, "answers", "model", "create", name, "--type", typ, "--config", harness.WriteFile(t, "config.json", c.config(typ)))
		models[typ] = pageModel{c, machines[0], "/v1/" + name + "/", "?type=" + typ + "&name=" + name, writer}
		models[typ].teach(t)
	}
	for typ, m := range models {
		t.Run(typ, func(t *testing.T) {
			m.awaitMix(t, 3)
			m.visit(t, m.open(t, browser), "All well")
		})
	}

	t.Run("the role query", func(t *testing.T) {
		m := models["recommender"]
		m.headers = asker
		p := m.open(t, browser)
		p.Fill(t, "#user", "user29")
		p.Says(t, ".user", "own items need the role read")
		p.Says(t, ".user", "Recommended for this user")
	})

	if err := machines[2].Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	machines[2].Exit(t)

	// If the stopped server was the one that learned, the running ones have not evaluated any example yet.
	m := models["classifier"]
	m.teach(t)
	m.awaitMix(t, 2)

	p := m.open(t, browser)
	m.visit(t, p, "The model answers, but needs attention")
	p.Says(t, ".tbl", "127.0.0.3:")
	p.Says(t, ".risks", "last seen at 127.0.0.3")
	poll.Until(t, "one cause is named for all models", func() bool {
		text := p.Text(t, ".risks")
		return strings.Count(text, "Waiting for the machine") == 1 && strings.Count(text, "parcels_of_the_") == len(models)
	})

	m.query = ""
	p = m.open(t, browser)
	p.Says(t, ".known", "answers, but needs attention")
	expectNoOverflow(t, p, "models")
}

// remoteHeaders returns those of a client behind a reverse proxy, with a new token.
func remoteHeaders(t *testing.T, s *harness.LocalMachine, role string) []string {
	token := strings.TrimSpace(harness.ExpectOutput(t, 0, "", "token", "add", "--role", role))
	headers := []string{"X-Forwarded-For", "192.0.2.1", "Authorization", "Bearer " + token}
	s.Answers(t, "/", "", http.StatusUnauthorized, "token", headers[:2]...)
	poll.Until(t, "the token is valid", func() bool {
		status, _ := s.Request("/", "", headers...)
		return status == http.StatusOK
	})
	return headers
}

func (c pageCase) config(typ string) string {
	starter, _ := docs.Starter(typ)
	if !c.columns {
		return string(starter)
	}
	const columns = `{"columns": {"weight_of_the_parcel_in_kilograms": {"kind": "number", "notation": "1.234,5"}},`
	return strings.Replace(string(starter), "{", columns, 1)
}

// pageModel is a running model.
type pageModel struct {
	pageCase
	*harness.LocalMachine
	path, query string // before a method, and after the address of the page
	headers     []string
}

func (m pageModel) call(t *testing.T, method, body string) string {
	t.Helper()
	status, text := m.Request(m.path+method, body, m.headers...)
	if status != http.StatusOK {
		t.Fatalf("%s %s: %s", method, body, text)
	}
	return text
}

func (m pageModel) teach(t *testing.T) {
	for i := range cmp.Or(m.updates, pageUpdates) {
		method, body := m.update(i)
		m.call(t, method, body)
	}
}

// awaitMix waits until the given number of servers run, and have the same model.
func (m pageModel) awaitMix(t *testing.T, servers int) {
	poll.Until(t, "all updates are shared", func() bool {
		return strings.Count(m.call(t, "get_status", ""), `"linear_mixer.count":"0"`) == servers
	})
}

func (m pageModel) open(t *testing.T, browser context.Context) *harness.Tab {
	headers := cdp.Headers{}
	for pair := range slices.Chunk(m.headers, 2) {
		headers[pair[0]] = pair[1]
	}

	p := harness.OpenTab(t, browser, "about:blank", "dark", 390, 800)
	_, err := chromedp.Call(p.Context, cdp.SetExtraHTTPHeaders, cdp.SetExtraHTTPHeadersParams{Headers: headers})
	if err := cmp.Or(err, chromedp.Do(p.Context, chromedp.Navigate("http://"+m.Gateway+"/"+m.query))); err != nil {
		t.Fatal(err)
	}
	return p
}

// visit checks the views Try, Model and Cluster, in that order.
func (m pageModel) visit(t *testing.T, p *harness.Tab, headline string) {
	for _, field := range m.typed {
		p.Fill(t, field[0], field[1])
		if field[0] != "#method" {
			p.Press(t, kb.Enter) // which must not teach
		}
	}
	harness.Evaluate[bool](t, p, "(document.querySelector('#method')?.form.requestSubmit(), true)")
	m.expect(t, p, m.try)
	p.Says(t, ".code", m.Gateway+m.path)
	expectNoOverflow(t, p, "try")

	if offered := strings.Contains(p.Text(t, "nav"), "Model"); offered != (m.model != nil) {
		t.Errorf("the views are %q", p.Text(t, "nav"))
	}
	if m.model != nil {
		harness.Evaluate[bool](t, p, "(location.hash = 'model', true)")
		m.expect(t, p, m.model)
		expectNoOverflow(t, p, "model")
	}

	harness.Evaluate[bool](t, p, "(location.hash = 'cluster', true)")
	p.Says(t, "h1", headline)
	expectNoOverflow(t, p, "cluster")
}

func (m pageModel) expect(t *testing.T, p *harness.Tab, facts []pageFact) {
	for _, f := range facts {
		const expression = "import('/page/words.js').then(({short, score}) => { const r = %s; return %s; })"
		want := harness.Evaluate[string](t, p, fmt.Sprintf(expression, m.call(t, f.method, f.body), f.text))
		poll.Until(t, "the page says "+want, func() bool {
			return strings.Contains(strings.Join(strings.Fields(p.Text(t, "main")), " "), want)
		})
	}
}

// expectNoOverflow checks the present view on a desktop, and then on a phone.
func expectNoOverflow(t *testing.T, p *harness.Tab, view string) {
	for _, width := range []int64{1280, 390} {
		if err := chromedp.Do(p.Context, chromedp.EmulateViewport(width, 800)); err != nil {
			t.Fatal(err)
		}
		faults := harness.Evaluate[string](t, p, `(async () => {
			await dispatchEvent(new Event('resize')); // which a browser sends only with its next frame
			const all = selector => [...document.querySelectorAll(selector)];
			const box = element => element.getBoundingClientRect();
			const {scrollWidth, clientWidth} = document.documentElement;
			return [
				...all('body *').filter(e => scrollWidth > clientWidth && box(e).left + e.scrollWidth > clientWidth).slice(-3),
				...all('.brand > *').filter(e => all('.health:not([hidden])').some(status => box(e).right > box(status).left)),
				...all('.reason').filter(e => box(e).width < 200),
				...all('.name, .known .cut').filter(e => innerWidth < 400 && e.scrollWidth > e.clientWidth),
			].map(e => e.outerHTML.slice(0, 150)).join('\n');
		})()`)
		if faults != "" {
			t.Errorf("in the view %s, at %d pixels, these do not fit:\n%s", view, width, faults)
		}
	}
}

// On a phone, the answer stays in sight at the end of a long form, and a dropped value is marked.
func TestPageOfALongForm(t *testing.T) {
	need.System(t)
	t.Parallel()
	row := map[string]any{}
	for i := range 20 {
		row[fmt.Sprint("x", 10+i)] = i
	}
	s := harness.TaughtServer(t, "regression", []any{"train", [][]any{{1, row}, {2, row}}})
	p := harness.OpenTab(t, harness.StartBrowser(t), "http://"+s.Addr+"/", "light", 390, 800)

	p.Fill(t, "input[aria-label=x24]", "38,25")
	p.Says(t, ".line:focus-within .dropped", "cannot read it as a number")
	const inSight = `(box => scrollY > 400 && box.top >= 0 && box.bottom < 100)(document.querySelector('.answer h1').getBoundingClientRect())`
	if !harness.Evaluate[bool](t, p, inSight) {
		t.Error("the answer is out of sight")
	}

	p.Fill(t, "input[aria-label=x24]", "38.25")
	poll.Until(t, "the mark is gone", func() bool { return p.Text(t, ".dropped") == "" })
}
