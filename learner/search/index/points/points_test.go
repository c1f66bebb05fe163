package points

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// datum contains values by the names of features.
type datum map[string]float64

func (d datum) vector() *fv.Vector {
	v := &fv.Vector{}
	for _, name := range slices.Sorted(maps.Keys(d)) {
		v.AppendString(name, d[name])
	}
	return v
}

// generator returns row i of some kind of data.
type generator func(r *rand.Rand, i int) datum

func generate(g generator, n int) (list []datum) {
	r := rand.New(rand.NewPCG(1, 2))
	for i := range n {
		list = append(list, g(r, i))
	}
	return list
}

func fill(cosine bool, data []datum) *Column {
	c := New(cosine)
	for i, d := range data {
		c.Set(i, d.vector())
	}
	return c
}

// embedding returns a generator of 48 numbers in clusters, plus an offset for each.
func embedding(offset func(j int) float64) generator {
	return func(r *rand.Rand, _ int) datum {
		d, cluster := datum{}, float64(r.IntN(20))
		for j := range 48 {
			d[fmt.Sprintf("v[%d]@num", j)] = offset(j) + (math.Sin(cluster*float64(j+1))+r.NormFloat64())/10
		}
		return d
	}
}

func words(r *rand.Rand, d datum, suffix string) datum {
	for range 12 {
		d[fmt.Sprintf("text$w%d%s", int(math.Exp(8*r.Float64())), suffix)] = 0.25
	}
	return d
}

const rule = "@space#bin/bin"

// plainData are kinds of data that are compared as they are.
var plainData = map[string]generator{
	"places": func(r *rand.Rand, _ int) datum {
		return datum{"lat@num": 35.68 + r.Float64()*0.03, "lon@num": 139.7 + r.Float64()*0.03}
	},
	"places in distant towns": func(r *rand.Rand, i int) datum {
		return datum{"lat@num": 20*float64(i%3) + r.Float64()*1e-4, "lon@num": 139.7 - 100*float64(i%3) + r.Float64()*1e-4}
	},
	"sorted times": func(r *rand.Rand, i int) datum {
		return datum{"time@num": 1.7e9 + float64(i/4), "x@num": r.Float64()}
	},
	"large ids": func(r *rand.Rand, i int) datum {
		return datum{"id@num": 1e13 * float64(1+i%40), "x@num": r.Float64(), "y@num": r.Float64()}
	},
	"a time in a wide table": func(r *rand.Rand, i int) datum {
		d := embedding(func(int) float64 { return 0 })(r, i)
		d["time@num"] = 1.7e12 + float64(i%3)
		return d
	},
	"places with many flags": func(r *rand.Rand, _ int) datum {
		d := datum{"lat@num": 35.68 + r.Float64()*0.03, "lon@num": 139.7 + r.Float64()*0.03}
		for j := range 40 {
			d[fmt.Sprintf("flag%d@num", j)] = 1
		}
		return d
	},
	"a time and words": func(r *rand.Rand, i int) datum {
		return words(r, datum{"time@num": 1.7e9 + float64(i%5) + r.Float64()}, rule)
	},
	"a jump of the magnitude": func(r *rand.Rand, i int) datum {
		size := []float64{1e-20, 1e30, 1}[min(i/400, 2)]
		return datum{"x@num": r.NormFloat64() * size, "y@num": r.NormFloat64() * size, "z@num": r.NormFloat64() * size}
	},
	"embeddings":                  embedding(func(int) float64 { return 0 }),
	"embeddings plus a number":    embedding(func(int) float64 { return 1e4 }),
	"embeddings plus a vector":    embedding(func(j int) float64 { return 50 * math.Sin(float64(j)) }),
	"a wide table with offsets":   embedding(func(j int) float64 { return 100 * float64(j-20) }),
	"embeddings with some offset": embedding(func(int) float64 { return 0.9 }),
}

// scaledData are kinds of data that are compared in the units of a scale.
var scaledData = map[string]generator{
	"sorted numbers": func(_ *rand.Rand, i int) datum { return datum{"x@standard": float64(10 * i)} },
	"growing numbers": func(r *rand.Rand, i int) datum {
		return datum{"x@standard": math.Exp(float64(i) / 100), "y@standard": r.Float64()}
	},
	"a late column": func(r *rand.Rand, i int) datum {
		if i < 700 {
			return datum{"x@standard": r.Float64()}
		}
		return datum{"x@standard": 0.5, "y@standard": 1e6 * r.Float64()}
	},
	"baskets": func(r *rand.Rand, _ int) datum {
		d := datum{}
		for range 8 {
			d[fmt.Sprintf("film%d@standard", r.IntN(300))] = 1
		}
		return d
	},
	"texts": func(r *rand.Rand, _ int) datum { return words(r, datum{}, "") },
	"everything": func(r *rand.Rand, i int) datum {
		d := words(r, embedding(func(int) float64 { return 0 })(r, i), "")
		d["price@standard"], d[fmt.Sprint("kind$", i%3)] = 1000*r.Float64(), 1
		return d
	},
}

func eachKind(t *testing.T, kinds map[string]generator, test func(t *testing.T, g generator)) {
	for _, name := range slices.Sorted(maps.Keys(kinds)) {
		t.Run(name, func(t *testing.T) { test(t, kinds[name]) })
	}
}

// share returns a column that has received the rows of another one, the last first.
func share(t *testing.T, c *Column) *Column {
	var b []byte
	w := c.Writer()
	for row := range c.Len() {
		b = w.Append(b, c.Len()-1-row)
	}
	other, message := New(c.cosine), mpack.NewReader(b)
	d, r := mpack.Decode(&message), other.Reader()
	for row := range c.Len() {
		r.Read(d)
		if d.Err() != nil {
			t.Fatal(d.Err())
		}
		r.Set(row)
	}
	return other
}

func reload(t testing.TB, c *Column) *Column {
	other, r := New(c.cosine), mpack.NewReader(c.Pack(nil))
	d := mpack.Decode(&r)
	other.Unpack(d)
	if d.Err() != nil {
		t.Fatal(d.Err())
	}
	return other
}

func TestRowsFindThemselves(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	check := func(t *testing.T, c *Column, d datum, row int) {
		t.Helper()
		if got := c.Nearest(d.vector(), 1, nil)[0]; got.Row != row || got.Score > 1e-4 && !c.cosine || c.cosine && got.Score < 1-1e-9 {
			t.Fatalf("cosine %v: row %d of %d finds %+v", c.cosine, row, c.Len(), got)
		}
	}
	test := func(cosine bool) func(t *testing.T, g generator) {
		return func(t *testing.T, g generator) {
			c, data := New(cosine), generate(g, 1400)
			for i, d := range data {
				c.Set(i, d.vector())
				if i < 10 || i%40 == 0 {
					check(t, c, d, i)
					check(t, c, data[0], 0)
				}
			}
			other := share(t, c)
			for i := 0; i < len(data); i += 23 {
				check(t, c, data[i], i)
				check(t, other, data[i], len(data)-1-i)
			}
		}
	}
	eachKind(t, plainData, test(false))
	eachKind(t, scaledData, test(false))
	eachKind(t, scaledData, test(true))
}

// distance2 returns the squared distance of data with the factors.
func distance2(a, b datum, factorA, factorB float64) (sum float64) {
	for name, x := range a {
		sum += square(x*factorA - b[name]*factorB)
	}
	for name, x := range b {
		if _, ok := a[name]; !ok {
			sum += square(x * factorB)
		}
	}
	return sum
}

// recall returns the share of the ten nearest rows that are found, for queries that are not stored.
func recall(c *Column, rows, queries []datum, distance func(a, b datum) float64) float64 {
	const limit = 10
	found := 0
	for _, q := range queries {
		distances := make([]float64, len(rows))
		for i, row := range rows {
			distances[i] = distance(q, row)
		}
		last := slices.Sorted(slices.Values(distances))[limit-1]
		for _, m := range c.Nearest(q.vector(), limit, nil) {
			if distances[m.Row] <= last*(1+1e-12) {
				found++
			}
		}
	}
	return float64(found) / float64(limit*len(queries))
}

func TestPlainNumbersKeepTheirPrecision(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	eachKind(t, plainData, func(t *testing.T, g generator) {
		data := generate(g, 1220)
		rows, queries := data[:1200], data[1200:]
		got := recall(fill(false, rows), rows, queries, func(a, b datum) float64 { return distance2(a, b, 1, 1) })
		if got < 0.97 {
			t.Errorf("recall %v", got)
		}
	})
}

func TestCosinesOfEmbeddings(t *testing.T) {
	need.Sequential(t)
	for _, name := range []string{"embeddings", "embeddings plus a number", "embeddings plus a vector"} {
		data := generate(plainData[name], 610)
		rows, queries := data[:600], data[600:]
		factor := func(d datum) float64 { return 1 / math.Sqrt(distance2(d, nil, 1, 1)) }
		got := recall(fill(true, rows), rows, queries, func(a, b datum) float64 { return distance2(a, b, factor(a), factor(b)) })
		if got < 0.97 {
			t.Errorf("%s: recall %v", name, got)
		}
	}
}

func TestEmbeddingsAreCompact(t *testing.T) {
	for _, name := range []string{"embeddings", "embeddings plus a number", "embeddings plus a vector"} {
		c := fill(false, generate(plainData[name], 100))
		for row := range c.Len() {
			if v := c.rows.at(row); v.exact != nil || len(v.block.runs) > header+48 {
				t.Fatalf("%s: row %d is %+v", name, row, v)
			}
		}
	}
}

// Columns count equally, whatever their units, their outliers and the order of rows are.
func TestNumbersAreStandardized(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	units := datum{"a@standard": 0.001, "b@standard": 1, "c@standard": 1e6}
	table := func(r *rand.Rand, _ int) datum {
		d := datum{}
		for _, name := range slices.Sorted(maps.Keys(units)) {
			d[name] = units[name] * (37 + r.NormFloat64())
		}
		return d
	}
	distance := func(a, b datum) (sum float64) {
		for name, unit := range units {
			sum += square((a[name] - b[name]) / unit)
		}
		return sum
	}
	for name, change := range map[string]func(rows []datum){
		"as they are":    func([]datum) {},
		"early outliers": func(rows []datum) { rows[2]["b@standard"], rows[5]["b@standard"] = -9999, 1e12 },
		"sentinels": func(rows []datum) {
			for i := 0; i < len(rows); i += 5 {
				rows[i]["b@standard"] = -999
			}
		},
		"sorted": func(rows []datum) {
			slices.SortFunc(rows, func(a, b datum) int { return cmp.Compare(a["a@standard"], b["a@standard"]) })
		},
	} {
		for _, n := range []int{200, 3000} {
			data := generate(table, n+30)
			rows, queries := data[:n], data[n:]
			change(rows)
			if got := recall(fill(false, rows), rows, queries, distance); got < 0.9 {
				t.Errorf("%s, %d rows: recall %v", name, n, got)
			}
		}
	}
}

func TestScores(t *testing.T) {
	for _, c := range []struct {
		name   string
		cosine bool
		rows   []datum
		query  datum
		want   string
	}{
		{"standard deviations", false, []datum{{"x@standard": 100}, {"x@standard": 300}}, datum{"x@standard": 350}, "1:0.50 0:2.50 "},
		{"0 is a value", false, []datum{{"x@standard": 0}, {"x@standard": 2}}, datum{"x@standard": 0}, "0:0.00 1:2.00 "},
		{"the center is not a missing value", false, []datum{{}, {"x@standard": 5}}, datum{"x@standard": 5}, "1:0.00 0:1.22 "},
		{"sets", true, []datum{{"a@standard": 1}, {"b@standard": 1}}, datum{"b@standard": 1}, "1:1.00 0:0.00 "},
		{"an unknown number", false, []datum{{"x@num": 1}}, datum{"x@num": 1, "y@standard": 1e9}, "0:1.00 "},
		{"an unknown large feature", false, []datum{{"x@num": 1}, {"x@num": 2}}, datum{"x@num": 2, "y@num": 1e9}, "1:1000000000.00 0:1000000000.00 "},
		{"no direction", true, []datum{{"x@num": 1}, {}}, datum{}, "1:1.00 0:0.00 "},
		{"only unknown features", true, []datum{{"x@num": 1}, {}}, datum{"y@num": 3}, "0:0.00 1:0.00 "},
		{"categories count equally", false, []datum{{"c$a": 1}, {"c$a": 1}, {"c$b": 1}}, datum{"c$a": 1}, "0:0.00 1:0.00 2:1.41 "},
		{
			"rare words count more", true, []datum{{"t$the": 1}, {"t$the": 1}, {"t$zebra": 1}},
			datum{"t$the": 1, "t$zebra": 1}, "2:0.90 0:0.43 1:0.43 ",
		},
		{
			"words of rules do not", true, []datum{{"t$the" + rule: 1}, {"t$the" + rule: 1}, {"t$zebra" + rule: 1}},
			datum{"t$the" + rule: 1, "t$zebra" + rule: 1}, "0:0.71 1:0.71 2:0.71 ",
		},
	} {
		got := ""
		for _, m := range fill(c.cosine, c.rows).Nearest(c.query.vector(), 9, nil) {
			got += fmt.Sprintf("%d:%.2f ", m.Row, m.Score)
		}
		if got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestKinds(t *testing.T) {
	for name, want := range map[string]kind{
		"x@standard": standard, "x@num": plain, "v[3]@num": plain, "x@str$3": plain, "17": plain,
		"t$word": word, "t$a@b.org": word, "t$x@standard@Key1": word, "@type$a": word,
		"p ($)@standard": standard, "v$[3]@num": plain, "x@str$3@Key5": word, "t$a@b#c/d@Key1": word, "x@Key1": plain,
		"t$a@space#bin/bin": plain, "t$a@b.org@str#tf/idf": plain, "x@standard&y@standard/mul": plain,
	} {
		if got, _ := fv.KindOf([]byte(name)); got != want {
			t.Errorf("%s is of kind %d, want %d", name, got, want)
		}
	}
}

func TestOutliers(t *testing.T) {
	zeros := make([]float64, 20)
	for _, c := range []struct {
		values []float64
		lo, hi float64
	}{
		{[]float64{7}, 7, 7},
		{[]float64{2.5, 4.5, 25}, 2.5, 25},
		{[]float64{-999, 36, 37, 37.5, 38, 39, 1e9}, 36, 39},
		{[]float64{-999, -999, -999, 0, 0, 0, 0, 0, 0, 1}, 0, 1},
		{[]float64{1, 2, 3, 4, 101, 102, 103, 104}, 1, 104},
		{append(zeros, 0.01, 3, 5, 8, 9), 0, 9},
	} {
		if got := withoutOutliers(c.values); got[0] != c.lo || got[len(got)-1] != c.hi {
			t.Errorf("%v without outliers: %v, want %v to %v", c.values, got, c.lo, c.hi)
		}
	}
}

// Whatever changes, and whenever a column is saved, the loaded one goes on in the same way. Its
// index finds nearly the same rows as a comparison with all.
func TestChanges(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	for _, cosine := range need.Sample([]bool{false}, []bool{false, true}) {
		r := rand.New(rand.NewPCG(3, 4))
		c, loaded, building := New(cosine), New(cosine), 0
		for _, phase := range []struct {
			data       generator
			add, other int // percentages of new and replaced rows; the rest are removals
			changes    int
		}{
			{scaledData["growing numbers"], 90, 5, 1700},
			{scaledData["baskets"], 10, 80, 2000},
			{scaledData["everything"], 10, 80, 800},
			{scaledData["texts"], 0, 20, 1800},
			{plainData["places"], 100, 0, 300},
		} {
			found, wanted := 0, 0
			for i := range phase.changes {
				v, row, draw := phase.data(r, i).vector(), r.IntN(c.Len()+1), r.IntN(100)
				for _, x := range []*Column{c, loaded} {
					switch {
					case draw < phase.add || row == x.Len():
						x.Set(x.Len(), v)
					case draw < phase.add+phase.other:
						x.Set(row, v)
					default:
						x.Remove(row)
					}
				}
				if i%61 != 0 {
					continue
				}
				if c.next != nil || i%4 == 0 {
					loaded = reload(t, loaded)
				}
				if c.next != nil {
					building++
				}
				q := phase.data(r, i).vector()
				got, all := c.Nearest(q, 10, nil), c.Nearest(q, math.MaxInt, nil)
				if other := loaded.Nearest(q, 10, nil); !slices.Equal(got, other) || len(all) != c.Len() {
					t.Fatalf("%v, but %v after loading; %d of %d rows are found", got, other, len(all), c.Len())
				}
				wanted += len(got)
				found += countAsNear(got, all)
			}
			if !bytes.Equal(c.Pack(nil), loaded.Pack(nil)) {
				t.Fatal("the loaded column differs")
			}
			if 100*found < 97*wanted {
				t.Errorf("cosine %v: %d of %d neighbors are found", cosine, found, wanted)
			}
		}
		if building == 0 {
			t.Error("no column was saved while an index was being built")
		}
	}
}

// countAsNear returns how many matches have a score among the best of a complete ranking.
func countAsNear(matches, all []topk.Match) (n int) {
	for _, m := range matches {
		if slices.ContainsFunc(all[:len(matches)], func(a topk.Match) bool { return math.Abs(a.Score-m.Score) <= 1e-5*math.Abs(a.Score) }) {
			n++
		}
	}
	return n
}

// Building indexes takes a bounded amount of work for each change, and little on average.
func TestWorkOfRebuilding(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	const n, large = 20000, 10000
	c, total := New(false), 0
	for i, d := range generate(scaledData["sorted numbers"], n) {
		index, before := c.index, 0
		if c.next != nil {
			before = len(c.next.places)
		}
		c.Set(i, d.vector())
		added := 0
		if c.index != index {
			added = c.Len() - before
		} else if c.next != nil {
			added = len(c.next.places) - before
		}
		if c.Len() > large {
			total += added
		}
		if c.Len() > atOnce && added > pace {
			t.Fatalf("change %d adds %d rows", i, added)
		}
	}
	if total < n/2 || total > 3*n {
		t.Errorf("%d rows were added to new indexes", total)
	}
}

func TestFewRowsForgetFeatures(t *testing.T) {
	c := New(false)
	for i := range 5000 {
		c.Set(i%10, datum{fmt.Sprint("id$", i): 1, "x@standard": float64(i)}.vector())
	}
	got := c.Nearest(datum{"id$4993": 1, "x@standard": 4993}.vector(), 1, nil)
	if n := len(c.features.list); n > 2000 || got[0] != (topk.Match{Row: 3}) {
		t.Errorf("%d features; found %v", n, got)
	}
}

// Whatever a file or a message contains, it is refused or can be used.
func FuzzRead(f *testing.F) {
	for _, c := range []*Column{
		fill(false, generate(scaledData["everything"], 2)),
		fill(false, generate(scaledData["sorted numbers"], few+1)),
		fill(false, generate(func(_ *rand.Rand, i int) datum { return datum{fmt.Sprint("t$", i%9): 1} }, few+1)),
	} {
		f.Add(c.Pack(nil), false)
		f.Add(c.Writer().Append(nil, 1), true)
	}
	v := generate(scaledData["everything"], 1)[0].vector()
	f.Fuzz(func(t *testing.T, b []byte, message bool) {
		c, r := New(len(b)%2 == 0), mpack.NewReader(b)
		d := mpack.Decode(&r)
		if message {
			reader := c.Reader()
			reader.Read(d)
			if d.Err() == nil {
				reader.Set(0)
			}
		} else {
			c.Unpack(d)
		}
		if d.Err() != nil {
			return
		}
		c.Set(c.Len(), v)
		for _, m := range slices.Concat(c.NearestTo(0, 3, nil), c.Nearest(v, 3, nil)) {
			if m.Score-m.Score != 0 {
				t.Errorf("the score %v", m.Score)
			}
		}
		c.Remove(0)
		share(t, reload(t, c))
	})
}
