package page

import (
	"regexp"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

var clocks = regexp.MustCompile(`\d\d:\d\d(?::\d\d)?`)

// The page says in words how a cluster is doing, and which words of a text speak
// for an answer.
func TestPageSentences(t *testing.T) {
	need.CI(t)
	t.Parallel()
	browser := harness.StartBrowser(t)
	s := harness.Serve(t, "jubaclassifier", harness.LinearConfig)
	p := harness.OpenTab(t, browser, "http://"+s.Addr+"/", "light", 1280, 900)
	p.Says(t, "h1", "Nothing learned yet")
	const cluster = `
		const server = (addr, rest) => ({addr, kind: 'server', state: 'up', since: 0, active: true, away: [], unshared: 0, mixed: 991, children: [], ...rest});
		const three = change => [server('10.0.0.11:9199'), server('10.0.0.12:9199'), server('10.0.0.13:9199', change)];
		const members = (...states) => ({kind: 'etcd', needed: 2, members: states.map((state, i) => ({addr: 'm' + i, state}))});
		const well = members('leads', 'follows', 'follows');
		const say = (processes, ensemble = well) => {
			const {title, text, status} = health({now: 1000, name: 'x', processes, ensemble, rounds: []});
			return [title, text, status].join(' | ');
		};
		return `
	tests := []struct{ module, names, expression, want string }{
		{"health", "health", cluster + `say(three())`, "All well | Three servers share one model, last mixed 9 seconds ago. | 3 servers, all well"},
		{"health", "health", cluster + `say(three({state: 'away', since: 957, unshared: 213}))`,
			"The model answers, but needs attention | 10.0.0.13 does not answer. Since HH:MM:SS. The other two answer in its place. " +
				"What it had learned since the last MIX, from 213 examples, is missing meanwhile. Start it again, or check the network. | 1 of 3 servers away"},
		{"health", "health", cluster + `say([server('10.0.0.11:9199', {active: false})])`, "The model does not answer | No server is ready"},
		{"health", "health", `return health({processes: [], type: 'stat', name: 'x', conditions: [{type: 'stat', name: 'x'}]}).title`, "The model does not answer"},
		{"health", "health", cluster + `say(three({away: [[900, 910]]}))`, "10.0.0.13 was away for 10 seconds at HH:MM and has caught up."},
		{"health", "health", cluster + `say(three({active: false}))`, "10.0.0.13 is getting the model from another server."},
		{"health", "health", cluster + `say(three(), members('follows', 'away', 'away'))`,
			"needs attention | Nothing is shared until two of the three members of the coordination run. | Coordination is away"},
		{"health", "health", cluster + `say(three(), members('leads', 'follows', 'away'))`, "m2 does not take part in the coordination."},
		{"health", "health", cluster + `say([server('127.0.0.1:9199')], null)`, "One server, on its own"},
		{"health", "health", cluster + `say([server('127.0.0.1:9191'), server('127.0.0.1:9192', {state: 'away'})])`, "127.0.0.1:9192 does not answer"},
		{"health", "health", cluster + `say(three(), {...well, problem: 'm2 is catching up'})`,
			`needs attention | See "jubatus cluster check": m2 is catching up`},
		{"health", "faultOf", `return faultOf({type: 'stat', name: 'x', risks: [{cost: 'coordination', what: 'two voters'},
			{cost: 'fault', type: 'stat', name: 'y', what: 'a disk'}, {cost: 'fault', type: 'stat', name: 'x', what: 'a link'}]}).what`, "a link"},
		{"health", "health", cluster + `say([])`, "No servers yet | Start one with --name x. | No servers"},

		{"risks", "causes", `return JSON.stringify(causes(['x', 'y'].map((name, i) =>
			({type: 'stat', name, cost: 'fault', what: 'stat/' + name + ': the disk of 10.0.0.1:920' + i + ' hangs', remedy: 'repair it'}))))`,
			`[{"what":"the disk of 10.0.0.1 hangs","remedy":"repair it","models":["x","y"],"hosts":[]}]`},
		{"log", "fold", `return JSON.stringify(fold(['unhealthy rtt=1 peer=a', 'started', 'unhealthy peer=a rtt=2'].map((text, at) =>
			({level: 'WARN', text, at}))).map(group => group.map(line => line.at)))`, `[[2,0],[1]]`},
		{"typed", "literal", `return JSON.stringify(['38.25', '38,25', '0x10', '007', '1e999', ''].map(literal))`, `[38.25,"38,25","0x10","007","1e999",""]`},
		{"words", "textOf", `return textOf({year: 2005, amount: 1234.56, sum: 0.1 + 0.2})`, "year: 2005, amount: 1234.56, sum: 0.3"},

		{"words", "percent, probabilityText", `return [percent(0.9996), percent(0.996), percent(1), percent(0.002), probabilityText(0.99996)].join(' | ')`,
			"99.9 % | 99.6 % | 100 % | 0.2 % | above 0.999"},
		{"words", "decimalsFor", `return String([[3.5, 1.25], [0.0123, 0.0119], [0.004], [0, 0]].map(list => decimalsFor(list)))`, "2,4,4,2"},
		{"labels", "resembling", `return String(['Billing', 'biling', 'bililng', 'Late-Parcel', 'cafe', '1.0', 'billing', 'refund', 'queue 2', 'jam', '-1']
			.map(label => resembling(label, ['billing', 'late parcel', 'café', '1', 'queue 1', 'ham']) ?? 'new'))`,
			"billing,billing,billing,late parcel,café,1,new,new,new,new,new"},
		{"server", "ask", `return ask('predict', {}).catch(error => error.message)`, "only Teach may call it"},
		{"request", "failureOf", `return String([[502, '<html>'], [401, ''], [404, '{"error": {"code": "no_cluster"}}'], [409, '{"error": {"code": "repeated"}}']]
			.map(answer => failureOf(...answer).kind))`, "lost,token,gone,lost"},

		{"cluster", "agentOf", `const members = [{addr: 'a:1'}, {addr: 'a:2'}, {addr: 'b:1'}], agents = [{addr: 'a:20', slot: 'a:2'}, {addr: 'b:10'}];
			return String(members.map(m => agentOf(m, members, agents)?.addr ?? 'none'))`, "none,a:20,b:10"},
		{"cluster", "participants", `const say = since => participants({at: 100, servers: ['a', 'b']}, [{addr: 'a'}, {addr: 'b'}, {addr: 'c', since}]);
			return [say(90), say(110), say(0)].join(' | ')`, "two of three servers | at least two servers | at least two servers"},
		{"situation", "alternatives", `return 'only ' + alternatives({self: 'a:1', processes: [['b:3', 'server'], ['a:1', 'proxy'], ['b:1', 'proxy'], ['c:1', 'proxy'], ['b:2', 'agent']]
			.map(([addr, kind]) => ({addr, kind, state: 'up'}))}) + '.'`, "only b:1,c:1."},
		{"matrix", "table", `const labels = Array.from({length: 30}, (_, i) => ({label: 'l' + i, examples: i < 28 ? 2 : 100, right: i < 28 ? 1 : 80}));
			const {rows} = table({labels, last_5000: {labels, confusion: [{label: 'l0', answer: 'l1', count: 1}, {label: 'l28', answer: 'l29', count: 20}]}});
			return rows.length + ' with ' + rows.map(r => r.label).filter(label => /l2[89]/.test(label))`, "20 with l28,l29"},
		{"thresholds", "telling", `return JSON.stringify(telling([[0, 1], [0.1, 1], [0.2, 1], [0.5, 0.7], [0.9, 0.1]]
			.map(([probability, recall]) => ({probability, recall}))).map(t => t.probability))`, "[0.2,0.5]"},

		{"why", "reasonsOf", `return JSON.stringify(reasonsOf(Object.entries({'area@num': 2, 'area@rank': 3, 'zone$a': -3, 'zone@network': -1, constant: 9,
			'card@history$count_3h@num': 1, 'card@history$count_2d@rank': 2, 'card@history$rate_30d:fraud@num': 1}).map(([key, value]) => ({key, value}))).map(Object.values))`,
			`[["area",5],["zone: a",-4],["examples of this card",3],["share of fraud for this card",1]]`},
		{"why", "spread", `return JSON.stringify([...spread('I see it. Is it ice?', 'text', [
			{key: 'text$it.@space#bin/bin', value: 1}, {key: 'text$I@space#bin/bin', value: 2}, {key: 'other$see@space#bin/bin', value: 3}])])`, `[["it",1],["I",2]]`},
		{"why", "feature", `return JSON.stringify(['a$b', 'a$x@y.z@str#bin/idf', 'a$x@y.z', 'n@str$1', 'n@num'].map(feature))`,
			`[{"key":"a","value":"b"},{"key":"a","value":"x@y.z"},{"key":"a","value":"x@y.z"},null,null]`},
		{"why", "marked", `return JSON.stringify(marked('a b c', new Map([['a', 1], ['b', 0.1], ['c', -1]])))`, `[["",0],["a",1],[" b c",0]]`},
		{"words", "score, size, span", `return [score(-0.001), score(-0.444), size(4939035), size(183e6), span(43), span(600)].join(' ')`, "0.00 −0.44 4.9 MB 183 MB 43 s 10 min"},
		{"curve", "answered", `return String(answered({baselines: {unanswered: 12}, curve: [0, 7, 5].map(right => ({examples: 10, right}))}).map(p => p.examples))`, "0,8,10"},
		{"curve", "smooth", `return JSON.stringify(smooth([{examples: 400, right: 0, until: 1}, {examples: 300, right: 300, until: 2, label_shift: 1.5}, {examples: 200, right: 200, until: 3}], p => p.right / p.examples))`,
			`[[400,0,false,1,false],[700,0.42857142857142855,false,2,true],[900,1,false,3,false]]`},
	}
	for _, test := range tests {
		got := harness.Evaluate[string](t, p, "import('/page/"+test.module+".js').then(({"+test.names+"}) => { "+test.expression+" })")
		got = clocks.ReplaceAllStringFunc(got, func(clock string) string { return "HH:MM:SS"[:len(clock)] })
		if !strings.Contains(got, test.want) {
			t.Errorf("%s\nis    %s\nwant  %s", test.expression[strings.LastIndex(test.expression, "return"):], got, test.want)
		}
	}
}
