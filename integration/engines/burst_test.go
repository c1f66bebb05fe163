package engines

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	diff "github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// A server detects a planted burst in a stream of documents, while it lasts and
// later, also after loading the model of another server.
func TestBurst(t *testing.T) {
	t.Parallel()
	keywords := []string{"quake", "flood", "storm"}
	server := harness.Serve(t, "jubaburst", harness.BurstConfig)
	s := harness.BurstClient{T: t, RPC: server.Dial(t), Name: ""}
	s.Watch(keywords...)
	for number := range 12 {
		if number == 7 || number == 8 {
			s.AddBatch(number, keywords, "quake")
			if number == 8 {
				s.Call("save", "eighth")
			}
		} else {
			s.AddBatch(number, keywords)
		}
	}
	for _, k := range keywords {
		if k == "quake" {
			s.Has(k, 0, 12, 7, 8)
		} else {
			s.Has(k, 0, 12)
		}
	}
	if got := s.Bursts(75); !slices.Equal(got, []string{"quake"}) {
		t.Errorf("in a burst at 75: %v", got)
	}
	if got := s.Call("get_all_bursted_results"); !diff.Equal(got, goldentest.Value(goldentest.Map{})) {
		t.Errorf("in a burst at the end: %v", got)
	}
	s.Call("load", "eighth")
	if _, w := s.Window("quake", 115); w != nil {
		t.Errorf("it still has what was added after saving: %v", w)
	}
	s.Has("quake", 0, 9, 7, 8)
	for number := 9; number < 12; number++ {
		s.AddBatch(number, keywords)
	}
	s.Has("quake", 0, 12, 7, 8)
	server.Stop(t)
}

// If the articles of newsgroups arrive one group after the other, the words of
// a group burst when it starts.
func TestBurstNews(t *testing.T) {
	need.CI(t)
	t.Parallel()
	files := harness.NewsFiles(t)
	type article struct {
		group string
		text  []byte
	}
	var articles []article
	for group, text := range harness.Documents(t, files, "train.dat", harness.NewsTrained) {
		articles = append(articles, article{group, text})
	}
	slices.SortStableFunc(articles, func(a, b article) int { return cmp.Compare(a.group, b.group) })

	words := map[string]string{
		"hockey": "rec.sport.hockey", "encryption": "sci.crypt", "motorcycle": "rec.motorcycles", "orbit": "sci.space",
	}
	server := harness.Serve(t, "jubaburst", strings.NewReplacer(`"batch_interval": 10`, `"batch_interval": 200`, `: 20}`, `: 40}`).Replace(harness.BurstConfig))
	s := harness.BurstClient{T: t, RPC: server.Dial(t), Name: ""}
	for w := range words {
		s.Watch(w)
	}
	began, before := time.Now(), harness.CPU(t, server.Process.Pid)
	first := map[string]int{}
	size := 0
	for i, a := range articles {
		if _, ok := first[a.group]; !ok {
			first[a.group] = i
		}
		size += len(a.text)
		s.Call("add_documents", goldentest.List{goldentest.List{float64(i), string(a.text)}})
	}
	t.Logf("%d articles, %d MB, in %v, server CPU %v", len(articles), size>>20,
		time.Since(began).Round(time.Millisecond), harness.CPU(t, server.Process.Pid).Since(before).Total())
	for word, group := range words {
		if got := s.Bursts(float64(first[group] + 300)); !slices.Contains(got, word) {
			t.Errorf("among the articles of %s these are in a burst: %v", group, got)
		}
		for other, begin := range first {
			if strings.HasPrefix(other, "comp.") && slices.Contains(s.Bursts(float64(begin+300)), word) && word != "encryption" {
				t.Errorf("%s is in a burst in %s", word, other)
			}
		}
	}
	server.Stop(t)
}

// startStream starts n burst servers and a proxy that mix only on request.
func startStream(t *testing.T, location []string, n int) (g *harness.Group, join func() *harness.Server) {
	t.Helper()
	g = &harness.Group{Name: "news", Location: location}
	config := harness.WriteFile(t, "config.json", harness.BurstConfig)
	join = func() *harness.Server {
		t.Helper()
		s := g.Start(t, "jubaburst", porttest.Addr(t), "-n", g.Name, "-d", t.TempDir(),
			"-f", config, "-s", "0", "-i", "0")
		g.Servers = append(g.Servers, s)
		return s
	}
	for range n {
		join()
	}
	g.Proxy = g.Start(t, "jubaburst_proxy", porttest.Addr(t))
	for _, s := range g.Servers {
		s.Active(t)
	}
	return g, join
}

// processed returns how many servers process each keyword, according to their
// status.
func processed(servers []harness.BurstClient) map[string]int {
	n := map[string]int{}
	for _, s := range servers {
		s.Bursts(0) // a server notices changes of the ring when it is called
		status := s.Call("get_status").(goldentest.Map)[0].Value.(goldentest.Map)
		for _, k := range strings.Split(status.Get("processed_keywords").(string), ",") {
			if k != "" {
				n[k]++
			}
		}
	}
	return n
}

// Three servers share the work for twelve keywords, each of which is processed
// by two of them. All servers receive all documents and return the same results
// after a MIX. When one is killed, the others continue to count its keywords
// without a gap; then another one joins.
func TestBurstCluster(t *testing.T) {
	need.CI(t)
	t.Parallel()
	var keywords []string
	for i := range 12 {
		keywords = append(keywords, fmt.Sprintf("word-%c", 'a'+i))
	}
	service := harness.StartEmbedded(t)
	tree := service.Tree(t)
	g, join := startStream(t, service.Location, 3)
	proxy := harness.BurstClient{T: t, RPC: g.Proxy.Dial(t), Name: g.Name}
	proxy.Watch(keywords...)
	everyone := func(n int) {
		t.Helper()
		for i, s := range g.Streams(t) {
			if got := len(s.Call("get_all_keywords").(goldentest.List)); got != len(keywords) {
				t.Errorf("server %d has %d keywords", i, got)
			}
		}
		counts := map[string]int{}
		for _, k := range keywords {
			counts[k] = n
		}
		if d := diff.Diff(counts, processed(g.Streams(t))); d != "" {
			t.Errorf("how many servers process a keyword (-want +got):\n%s", d)
		}
	}
	everyone(2)
	addBatch := func(from, to int, bursting map[int]string) {
		t.Helper()
		for number := from; number < to; number++ {
			proxy.AddBatch(number, keywords, bursting[number])
		}
	}
	planted := map[int]string{4: "word-c", 5: "word-c", 8: "word-h", 12: "word-a", 13: "word-a", 17: "word-l"}
	check := func(s harness.BurstClient, from, to int) {
		t.Helper()
		for _, k := range keywords {
			var burst []int
			for number, in := range planted {
				if in == k && from <= number && number < to {
					burst = append(burst, number)
				}
			}
			s.Has(k, from, to, burst...)
		}
	}
	addBatch(0, 9, planted)
	check(proxy, 0, 9)
	if got := proxy.Bursts(85); !slices.Equal(got, []string{"word-h"}) {
		t.Errorf("in a burst at 85: %v", got)
	}
	g.Servers[0].Mix(t)
	// Servers that did not have a keyword have its newest window now.
	const newest = 4
	for _, s := range g.Streams(t) {
		check(s, newest, 9)
	}

	harness.Kill(t, g.Servers[1].Program)
	g.Servers = slices.Delete(g.Servers, 1, 2)
	onRing := func(n int) {
		t.Helper()
		poll.Until(t, fmt.Sprintf("%d servers are on the ring, and active", n), func() bool {
			ring, ringErr := tree.Children(t.Context(), coord.RingPath("burst", g.Name))
			actives, err := tree.Children(t.Context(), coord.ActivesPath("burst", g.Name))
			return ringErr == nil && err == nil && len(ring) == 8*n && len(actives) == n
		})
		streams := g.Streams(t)
		poll.Until(t, "every keyword is processed by two servers at least", func() bool {
			n := processed(streams)
			return !slices.ContainsFunc(keywords, func(k string) bool { return n[k] < 2 })
		})
	}
	onRing(2)
	everyone(2)
	addBatch(9, 14, planted)
	// Each has taken over the keywords of the killed server, with their counts.
	for _, s := range g.Streams(t) {
		check(s, newest, 14)
	}
	if got := proxy.Bursts(125); !slices.Equal(got, []string{"word-a"}) {
		t.Errorf("in a burst at 125: %v", got)
	}

	g.Servers[0].Mix(t)
	join().Active(t)
	onRing(3)
	addBatch(14, 18, planted)
	check(proxy, newest, 18)
	g.Servers[0].Mix(t)
	for _, s := range g.Streams(t) {
		check(s, newest, 18)
	}
	if got := proxy.Bursts(175); !slices.Equal(got, []string{"word-l"}) {
		t.Errorf("in a burst at 175: %v", got)
	}
	if proxy.Call("remove_keyword", "word-b") != true || proxy.Call("clear") != true {
		t.Error("keywords could not be removed")
	}
	for _, s := range g.Streams(t) {
		if got := len(s.Call("get_all_keywords").(goldentest.List)); got != 0 {
			t.Errorf("%d keywords are left", got)
		}
	}
}
