package clustering

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// server is an engine with the method adaptive.
type server struct {
	adaptive
	*bare
}

func newServer(t testing.TB, parameter string, env engine.Env) server {
	t.Helper()
	e := goldentest.Build(t, New, `{"edition":2,"method":"adaptive","parameter":{`+parameter+`}}`, env)
	return server{e.(adaptive), newBare(e)}
}

func alone(t testing.TB, parameter string) server {
	return newServer(t, parameter, goldentest.Env(false))
}

// feed pushes n points in one call. Their ids are the numbers from first on.
func (s server) feed(t testing.TB, first, n int, point func(i int) *datum.Datum) {
	t.Helper()
	var points []any
	for i := first; i < first+n; i++ {
		points = append(points, strconv.Itoa(i), point(i))
	}
	s.bare.push(t, points...)
}

func (b *bare) cluster(t testing.TB, d *datum.Datum) (cluster uint64, distance float64) {
	t.Helper()
	r := mpack.NewReader(b.must(t, "get_nearest_cluster", d.Append(nil), 1))
	mpack.Decode(&r).Tuple(&cluster, &distance)
	return cluster, distance
}

// numbers returns the clusters of the three blobs, which must differ.
func (s server) numbers(t testing.TB) (all [3]uint64) {
	t.Helper()
	for i := range all {
		all[i], _ = s.cluster(t, nums("x", middles[i][0], "y", middles[i][1]))
	}
	if all[0] == all[1] || all[1] == all[2] || all[0] == all[2] {
		t.Fatalf("the blobs are in the clusters %v", all)
	}
	return all
}

var middles = [3][2]float64{{0, 0}, {10, 0}, {0, 10000}}

// inBlob returns a point of one of three blobs. It depends only on its arguments.
func inBlob(which, i int) *datum.Datum {
	r := rand.New(rand.NewPCG(uint64(i), 1))
	return nums("x", middles[which][0]+r.NormFloat64(), "y", middles[which][1]+1000*r.NormFloat64())
}

func blobs(i int) *datum.Datum { return inBlob(i%3, i) }

func withText(key, value string) *datum.Datum {
	d := &datum.Datum{}
	d.AddString(key, value)
	return d
}

// topics returns a text about one of three topics.
func topics(i int) *datum.Datum {
	r, words := rand.New(rand.NewPCG(uint64(i), 2)), "the"
	for range 8 {
		words += fmt.Sprintf(" topic%c%d any%d", 'a'+i%3, r.IntN(30), r.IntN(300))
	}
	return withText("text", words)
}

func TestAdaptiveFindsGroups(t *testing.T) {
	t.Parallel()
	inTurn := func(i int) int { return i % 3 }
	sorted := func(i int) int { return i / 200 }
	small := func(i int) int { return min(max(i-520, 0)/40+max(min(i-519, 1), 0), 2) }
	with := func(change func(d *datum.Datum, i int)) func(int) *datum.Datum {
		return func(i int) *datum.Datum {
			d := blobs(i)
			change(d, i)
			return d
		}
	}
	for name, test := range map[string]struct {
		point func(i int) *datum.Datum
		group func(i int) int // every 50th point is not checked
	}{
		"different units": {blobs, inTurn},
		"sorted":          {func(i int) *datum.Datum { return inBlob(sorted(i), i) }, sorted},
		"small and late":  {func(i int) *datum.Datum { return inBlob(small(i), i) }, small},
		"texts":           {topics, inTurn},
		"categories":      {func(i int) *datum.Datum { return withText("color", []string{"red", "green", "blue"}[i%3]) }, inTurn},
		"baskets":         {func(i int) *datum.Datum { return nums(fmt.Sprint("item", i%3), 1.0, fmt.Sprint("other", i%41), 1.0) }, inTurn},
		"useless columns": {with(func(d *datum.Datum, i int) {
			d.AddNum("constant", 7)
			d.AddString("id", fmt.Sprint("user", i))
			d.AddString("noise", fmt.Sprint("value", i%5))
		}), inTurn},
		"outliers": {with(func(d *datum.Datum, i int) {
			if i%50 == 0 {
				d.Nums[i/50%2].Value = math.Pow(-10, float64(6+i/50))
			}
		}), inTurn},
		"sentinel": {with(func(d *datum.Datum, i int) {
			if i%50 == 0 {
				d.Nums[0].Value = -999
			}
		}), inTurn},
		"missing": {with(func(d *datum.Datum, i int) {
			if i%4 > 0 {
				d.AddNum("z", 1e6+float64(i%3))
			}
		}), inTurn},
		"vectors": {func(i int) *datum.Datum {
			r, d := rand.New(rand.NewPCG(uint64(i), 3)), &datum.Datum{}
			for j := range 40 {
				d.AddNum(fmt.Sprintf("v[%d]", j), r.NormFloat64()/10)
			}
			d.Nums[i%3].Value++
			return d
		}, inTurn},
	} {
		s := alone(t, `"k":3`)
		s.feed(t, 0, 600, test.point)
		groups, n := map[[2]int]bool{}, 0
		for cluster, list := range s.bare.members(t) {
			for _, m := range list {
				n++
				if i, _ := strconv.Atoi(m.id); i%50 != 0 {
					groups[[2]int{cluster, test.group(i)}] = true
				}
			}
		}
		if len(groups) != 3 || n != 600 || s.Model.local.Len() != 3 {
			t.Errorf("%s: %d members; clusters and groups: %v", name, n, groups)
		}
	}
}

func TestAdaptiveCenters(t *testing.T) {
	s := alone(t, `"k":3`)
	s.feed(t, 0, 300, func(i int) *datum.Datum {
		d := topics(i)
		d.AddString("color", []string{"Red", "green", "light-blue"}[i%3])
		d.Nums = blobs(i).Nums
		if i == 100 {
			d.Nums[0].Value = 1e9
		}
		return d
	})
	for which, cluster := range s.numbers(t) {
		c := s.bare.centers(t)[cluster]
		if x, y := value(t, &c, "x"), value(t, &c, "y"); math.Abs(x-middles[which][0]) > 0.4 || math.Abs(y-middles[which][1]) > 400 {
			t.Errorf("blob %d has its center at %v, %v", which, x, y)
		}
		if len(c.Strings) != 2 || string(c.Strings[0].Value) != []string{"red", "green", "light-blue"}[which] ||
			strings.Count(string(c.Strings[1].Value), fmt.Sprintf("topic%c", 'a'+which)) != 10 {
			t.Errorf("blob %d has the words %s", which, c.Strings)
		}
	}
}

func TestAdaptiveWithFewPoints(t *testing.T) {
	s := alone(t, `"k":3`)
	for _, method := range []string{"get_k_center", "get_core_members", "get_nearest_cluster"} {
		s.fails(t, method, nums("x", 1.0).Append(nil), 1, errNoPoints.Error())
	}
	for _, step := range []struct {
		x    float64
		want string
	}{{0, "0"}, {0, "0 0"}, {10, "0 0, 10"}, {4, "0 0, 10, 4"}, {9, "0 0, 10 9, 4"}} {
		s.bare.push(t, fmt.Sprint(step.x), nums("x", step.x))
		if line(s.bare.members(t)) != step.want {
			t.Errorf("members %q, want %q", line(s.bare.members(t)), step.want)
		}
	}
	if cluster, distance := s.cluster(t, nums("x", 12.0, "other", 5.0)); cluster != 1 || math.Abs(distance-0.25) > 1e-12 {
		t.Errorf("cluster %d at the distance %v", cluster, distance)
	}
	s.fails(t, "get_nearest_cluster", nums("other", 1.0).Append(nil), 1, errNoKey.Error())
}

// The sample stays bounded, has the latest points, and follows blobs that move further than they are apart.
func TestAdaptiveFollowsDrift(t *testing.T) {
	t.Parallel()
	s, all := alone(t, `"k":3,"max_points":300`), alone(t, `"k":3,"max_points":300,"forget":false`)
	moved := func(i int) *datum.Datum {
		d := blobs(i)
		d.Nums[0].Value += float64(i) / 200
		return d
	}
	s.feed(t, 0, 60, moved)
	want := s.numbers(t)
	for i := 60; i < 6000; i += 60 {
		s.feed(t, i, 60, moved)
		for which, middle := range middles {
			if got, _ := s.cluster(t, nums("x", middle[0]+float64(i)/200, "y", middle[1])); got != want[which] {
				t.Fatalf("after %d points, blob %d is in the cluster %d, want %d", i+60, which, got, want[which])
			}
		}
		kept := slices.Concat(s.bare.members(t)...).ids()
		for j := i + 30; j < i+60; j++ {
			if !slices.Contains(kept, strconv.Itoa(j)) || len(kept) > 375 {
				t.Fatalf("%d points are kept, which should be at most 375 and include point %d", len(kept), j)
			}
		}
	}
	all.feed(t, 0, 6000, blobs)
	early := 0
	for _, m := range slices.Concat(all.bare.members(t)...) {
		if i, _ := strconv.Atoi(m.id); i < 3000 {
			early++
		}
	}
	if early < 120 || early > 180 {
		t.Errorf("without forgetting, %d of 300 points are from the first half", early)
	}
}

// Revisions are rare once the sample is full, but the points of a new group bring one about soon.
func TestAdaptiveFindsALateGroup(t *testing.T) {
	t.Parallel()
	s := alone(t, `"k":3`)
	s.feed(t, 0, 10_000, func(i int) *datum.Datum { return inBlob(i%2, i) })
	before := s.Model.local.Revision()
	s.feed(t, 10_000, 4000, func(i int) *datum.Datum { return inBlob(i%2, i) })
	if revisions := s.Model.local.Revision() - before; revisions == 0 || revisions > 10 {
		t.Errorf("4,000 usual points have caused %d revisions", revisions)
	}

	s.feed(t, 14_000, 900, blobs)
	s.numbers(t)
}

func TestAdaptiveBoundsLargePoints(t *testing.T) {
	s := alone(t, `"k":1,"max_points":20`)
	s.feed(t, 0, 100, func(int) *datum.Datum { return withText("t", strings.Repeat("a ", 15000)) })
	if n := len(s.Pack(nil)); n > 25*8<<10 {
		t.Errorf("the model has %d bytes", n)
	}
	s.fails(t, "push", encodePoints("big", withText("t", strings.Repeat("a ", 25000))), 1,
		`the point "big" has 50025 bytes with its features, but max_points allows only 40960`)
}

// Neither the division into calls, nor queries, nor saving and loading change what is learned later.
func TestAdaptiveDependsOnlyOnPoints(t *testing.T) {
	t.Parallel()
	const parameter = `"k":4,"max_points":100`
	point := func(i int) *datum.Datum { return &datum.Datum{Strings: topics(i).Strings, Nums: inBlob(i%2, i).Nums} }
	whole, s := alone(t, parameter), alone(t, parameter)
	whole.feed(t, 0, 330, point)
	for i := 0; i < 330; i += 11 {
		s.feed(t, i, 11, point)
		before, next := bytes.Clone(s.must(t, "get_k_center", nil, 0)), alone(t, parameter)
		goldentest.Load(t, next.adaptive, s.Pack(nil), engine.FromFile)
		if s = next; !bytes.Equal(before, s.must(t, "get_k_center", nil, 0)) {
			t.Fatalf("loading has changed the centers after %d points", i+11)
		}
	}
	if !bytes.Equal(whole.Model.Pack(nil), s.Model.Pack(nil)) {
		t.Error("the models differ")
	}
}

func servers3(t testing.TB, parameter string) (a, b, c server) {
	env := goldentest.Env(true)
	return newServer(t, parameter, env), newServer(t, parameter, env), newServer(t, parameter, env)
}

func TestAdaptiveServersAgree(t *testing.T) {
	t.Parallel()
	a, b, c := servers3(t, `"k":3,"max_points":200`)
	a.feed(t, 0, 30, blobs)
	want := a.numbers(t)
	for first := 30; first < 1500; first += 90 {
		mix(t, a.adaptive, b.adaptive, c.adaptive)
		for which, s := range []server{a, b, c} {
			if got := s.numbers(t); got != want || !bytes.Equal(s.Model.local.Append(nil), c.Model.local.Append(nil)) {
				t.Fatalf("after %d points, server %d has the numbers %v, want %v and the model of the others", first, which, got, want)
			}
			if n := len(s.Model.Diff(nil)); n > 10 {
				t.Fatalf("the diff without new points has %d bytes", n)
			}
		}
		for which, s := range []server{a, b, c} {
			s.feed(t, first+30*which, 30, func(i int) *datum.Datum { return inBlob(which, i) })
		}
	}
	a.feed(t, 2000, 3000, blobs)
	if a.numbers(t) != want || a.Model.unmixed.Len() > 400 {
		t.Errorf("without MIX: numbers %v, %d points to send", a.numbers(t), a.Model.unmixed.Len())
	}
}

func (s server) ids(t testing.TB) string {
	return strings.Join(slices.Sorted(slices.Values(slices.Concat(s.bare.members(t)...).ids())), "")
}

func put(t testing.TB, s server, diff []byte) bool {
	r := mpack.NewReader(diff)
	ok, err := s.Model.Put(&r)
	if err != nil {
		t.Fatal(err)
	}
	return ok
}

func TestAdaptiveCountsPointsOnce(t *testing.T) {
	a, b, c := servers3(t, `"k":2`)
	a.feed(t, 0, 2, blobs)
	b.feed(t, 2, 1, blobs)
	early := b.Pack(nil)
	diff := a.Model.Diff(nil)
	a.feed(t, 3, 1, blobs) // during the MIX
	b.Model.Diff(nil)      // too late
	b.Model.Requeue()
	if !put(t, a, diff) || !put(t, b, diff) || put(t, a, diff) || a.ids(t) != "013" || b.ids(t) != "012" {
		t.Errorf("after a MIX: %s and %s", a.ids(t), b.ids(t))
	}
	goldentest.Load(t, c.adaptive, a.Pack(nil), engine.FromPeer)
	if c.ids(t) != "01" {
		t.Errorf("a server that joins has %s", c.ids(t))
	}
	between := a.Pack(nil)
	mix(t, a.adaptive, b.adaptive, c.adaptive)
	c.feed(t, 4, 1, blobs)

	env := goldentest.Env(false)
	env.Combine = true
	combined, whole := newServer(t, `"k":2`, env), alone(t, `"k":2`)
	for _, model := range [][]byte{between, c.Pack(nil), early} {
		goldentest.Load(t, combined.adaptive, model, engine.FromFile)
	}
	goldentest.Load(t, whole.adaptive, combined.Pack(nil), engine.FromFile)
	if whole.ids(t) != "01234" {
		t.Errorf("the combined model has %s", whole.ids(t))
	}
}

func TestAdaptiveConfiguration(t *testing.T) {
	for members, want := range map[string]string{
		`"parameter":{"k":3}`:                              `needs "edition": 3`,
		`"edition":2`:                                      "needs the number of clusters",
		`"edition":2,"parameter":{"k":0}`:                  "1 <= k <= 1000",
		`"edition":2,"parameter":{"k":3,"max_points":29}`:  "10 * k <= max_points",
		`"edition":2,"parameter":{"k":3,"bucket_size":29}`: "bucket_size",
	} {
		cfg, _ := config.Parse([]byte(`{"method":"adaptive",` + members + `}`))
		_, err := New(cfg, goldentest.Env(false))
		if e, ok := errors.AsType[*config.Error](err); !ok || !strings.Contains(fmt.Sprint(e.What, e.Messages), want) {
			t.Errorf("%s: %v, want %q", members, err, want)
		}
	}
}

func TestOriginalMethodsSayWhatIsMissing(t *testing.T) {
	query := nums("x", 1.0).Append(nil)
	b := newBare(build(t, simpleConfig(`"edition":2,`+kmeans2, 5), false))
	b.xs(t, "p", 1, 2)
	for _, method := range []string{"get_k_center", "get_core_members", "get_nearest_center", "get_nearest_members", "get_nearest_cluster"} {
		b.fails(t, method, query, 1, "there are no clusters yet: they are found after every 5 points (bucket_size), and the model has 2")
	}
	b = newBare(build(t, simpleConfig(`"method":"dbscan","parameter":{"eps":1,"min_core_point":2}`, 2), false))
	b.fails(t, "get_nearest_cluster", query, 1, "the clusters of dbscan have no centers; get_core_members lists their points")
}

func TestNearestClusterOfOriginalMethods(t *testing.T) {
	for _, method := range []string{kmeans2, `"method":"gmm","parameter":{"k":2,"seed":0}`} {
		b := newBare(build(t, simpleConfig(method, 5), false))
		b.xs(t, "p", 1, 2, 20, 21, 22)
		cluster, distance := b.cluster(t, nums("a", 4.0, "x", 24.0))
		if want := math.Hypot(4, 24-value(t, &b.centers(t)[cluster], "x")); math.Abs(distance-want) > 1e-9 || want > 20 {
			t.Errorf("%s: the distance is %v, want %v", method, distance, want)
		}
	}
}

// Any bytes are either refused as a model or a diff, or leave a model that works and can be loaded again.
func FuzzAdaptive(f *testing.F) {
	const parameter = `"k":2,"max_points":20`
	a, _, _ := servers3(f, parameter)
	a.feed(f, 0, 17, blobs)
	mix(f, a.adaptive)
	a.feed(f, 17, 2, topics)
	f.Add(a.Model.Pack(nil))
	f.Add(a.Model.Diff(nil))
	f.Add([]byte{0x92, 0x11, 0xdd, 0xff, 0xff, 0xff, 0xff})
	start := a.Pack(nil)
	f.Fuzz(func(t *testing.T, input []byte) {
		s, again, _ := servers3(t, parameter)
		goldentest.Load(t, s.adaptive, start, engine.FromFile)
		cost := used(func() {
			model, diff := mpack.NewReader(input), mpack.NewReader(input)
			if commit, err := s.Model.Unpack(&model, engine.FromFile); err == nil {
				commit()
			}
			if fold := s.Model.NewFold(); fold.Add(&diff) == nil {
				put(t, s, fold.Append(nil))
			}
		})
		if cost > bound(len(input)) {
			t.Errorf("%d bytes allocated %d", len(input), cost)
		}
		s.feed(t, 0, 5, blobs)
		goldentest.Load(t, again.adaptive, s.Pack(nil), engine.FromFile)
		if s.ids(t) != again.ids(t) || !bytes.Equal(s.must(t, "get_k_center", nil, 0), again.must(t, "get_k_center", nil, 0)) {
			t.Error("loading changes the clusters")
		}
	})
}

// Ten times the points cost at most fifteen times the time, even with a query after each.
func BenchmarkGoalLinearTime(b *testing.B) {
	run := func(n int) func(int) {
		return func(int) {
			s := alone(b, `"k":3`)
			for i := range n {
				s.feed(b, i, 1, blobs)
				s.cluster(b, blobs(i))
			}
		}
	}
	for _, n := range []int{1000, 10000} {
		goal.Ratio(b, fmt.Sprintf("adaptive clustering of %d points and of %d", 10*n, n), 3, run(n), run(10*n), 15)
	}
}
