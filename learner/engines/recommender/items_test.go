package recommender

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

const itemsConfig = `{"edition": 2, "method": "items"}`

// shop calls a recommender with arguments in JSON.
type shop struct {
	t    testing.TB
	call goldentest.Caller
}

func newShop(t testing.TB) shop {
	return shop{t, goldentest.InProcess(goldentest.Build(t, New, itemsConfig, goldentest.Env(false)))}
}

// ask returns the answer as text with three digits, or the error.
func (s shop) ask(method, args string) string {
	s.t.Helper()
	params, err := goldentest.ParseJSON([]byte("[" + args + "]"))
	if err != nil {
		s.t.Fatal(err)
	}
	answer, err := s.call(method, goldentest.Append(nil, params))
	if err != nil {
		return err.Error()
	}
	v, err := goldentest.Decode(answer)
	if err != nil {
		s.t.Fatal(err)
	}
	return brief(v)
}

func brief(v goldentest.Value) string {
	switch v := v.(type) {
	case float64:
		return fmt.Sprintf("%.3g", v)
	case goldentest.List:
		var parts []string
		for _, e := range v {
			if text := brief(e); text != "" {
				parts = append(parts, text)
			}
		}
		return strings.Join(parts, " ")
	}
	return fmt.Sprint(v)
}

func (s shop) want(method, args, want string) {
	s.t.Helper()
	if got := s.ask(method, args); got != want {
		s.t.Errorf("%s(%s) = %s, want %s", method, args, got, want)
	}
}

// rated returns a datum with numbers, given as "key value key value…".
func rated(pairs string) string {
	var all []string
	for fields := strings.Fields(pairs); len(fields) > 0; fields = fields[2:] {
		all = append(all, fmt.Sprintf("[%q, %s]", fields[0], fields[1]))
	}
	return "[[], [" + strings.Join(all, ",") + "], []]"
}

func (s shop) rate(user, pairs string) {
	s.t.Helper()
	s.want("update_row", fmt.Sprintf("%q, %s", user, rated(pairs)), "true")
}

func TestRecommendations(t *testing.T) {
	s := newShop(t)
	s.want("recommend_from_id", `"ann", 10`, "")
	s.rate("ann", "alien 1")
	s.rate("bob", "alien 1 brazil 1")
	s.rate("eve", "zorro 1 up 1")
	s.rate("joe", "zorro 1")
	s.want("recommend_from_id", `"ann", 10`, "brazil 1 zorro 0 up 0")
	s.want("recommend_from_id", `"ann", 2`, "brazil 1 zorro 0")
	s.want("recommend_from_id", `"ann", 0`, "")
	s.want("recommend_from_id", `"new", 4294967295`, "alien 0 zorro 0 brazil 0 up 0")
	s.want("recommend_from_datum", rated("unheard 1")+", 1", "alien 0")
	s.want("recommend_from_datum", rated("up 1")+", 2", "zorro 0.871 alien 0") // 1 / 2^0.2

	// What similar users dislike is not recommended, however frequent it is.
	s.rate("bob", "zorro -1")
	s.want("recommend_from_id", `"ann", 10`, "brazil 1 up 0")
}

func TestRemovingItems(t *testing.T) {
	s := newShop(t)
	s.rate("ann", "alien 5 brazil 2")
	s.rate("bob", "alien 5 brazil 4 up 1")
	s.rate("ann", "brazil 0 never 0")
	s.rate("bob", "up 0")
	s.want("decode_row", `"ann"`, "alien 5")
	s.want("recommend_from_id", `"ann", 10`, "brazil 4")
	s.want("clear_row", `"bob"`, "true")
	s.want("recommend_from_id", `"new", 10`, "alien 0")
	s.rate("ann", "alien 0")
	s.want("recommend_from_id", `"new", 10`, "")
	s.want("complete_row_from_id", `"ann"`, "")
}

func TestAnyItemName(t *testing.T) {
	for _, name := range []string{"Ke$ha", "a@standard", "a@num", "x$y@str#bin/bin", "a" + itemSuffix, "Rec[2]", "NA", "007", "猫", "Up"} {
		s := newShop(t)
		s.rate("bob", "up 1 "+name+" 3")
		s.want("update_row", fmt.Sprintf(`"eve", [[["saw", %q]], [], []]`, name), "true")
		s.want("decode_row", `"eve"`, name+" 1")
		s.want("recommend_from_datum", rated("up 1")+", 5", name+" 2.61")
		s.want("recommend_from_id", `"eve", 5`, "up 1")
		s.want("calc_l2norm", rated(name+" 3"), "3")
	}
}

func TestSpellingsOfItems(t *testing.T) {
	s := newShop(t)
	for _, other := range []string{
		`[[["films[0]", "alien"], ["films[1]", "12"]], [], []]`,
		`[[["saw", "12"], ["saw", "alien"], ["again", "alien"], ["none", ""]], [], []]`,
		`[[["films[1]", "alien"]], [["films[0]", 12]], []]`,
		`[[["saw", "12"]], [["12", 1], ["alien", 1]], []]`,
	} {
		s.want("calc_similarity", rated("alien 1 12 1")+","+other, "1")
	}
	for datum, want := range map[string]string{
		`[[], [], [["photo", "x"]]]`: "is binary",
		rated("ids[0] 1e16"):         "send it as a string",
		rated("alien 1e60"):          `the rating of \"alien\" is too large`,
	} {
		if got := s.ask("update_row", `"ann", `+datum); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", datum, got, want)
		}
	}
	s.want("get_all_rows", "", "")
}

func TestFilledInRatings(t *testing.T) {
	s := newShop(t)
	s.rate("ann", "alien 4")
	s.rate("bob", "alien 3 brazil 5 up 1")
	s.rate("eve", "zorro 5")
	// The only neighbor rates these 2 above and below his mean, of which a third counts.
	s.want("complete_row_from_id", `"ann"`, "alien 4 brazil 4.67 up 3.33")
	s.want("complete_row_from_datum", rated("up 1"), "alien 1 brazil 1.67 up 1")
	s.want("complete_row_from_id", `"new"`, "")
}

// A server that owns neither the user's row nor those of the neighbors answers like the owner.
func TestAllServersRecommendAlike(t *testing.T) {
	c := goldentest.NewCluster(t, New, "recommender", itemsConfig, 2)
	c.RingOrder = func(string) []int { return []int{0} }
	owner, other, r := shop{t, c.Caller(0)}, shop{t, c.Caller(1)}, rand.New(rand.NewPCG(1, 1))
	for range 3000 {
		owner.rate(fmt.Sprint(r.IntN(50)), fmt.Sprint("i", r.IntN(200), " ", r.IntN(6)))
	}
	c.Mix()
	for _, user := range []string{`"7"`, `"31"`, `"new"`} {
		other.want("recommend_from_id", user+", 20", owner.ask("recommend_from_id", user+", 20"))
		other.want("complete_row_from_id", user, owner.ask("complete_row_from_id", user))
	}
}

func TestItemsNeedTheirMethod(t *testing.T) {
	s := shop{t, goldentest.InProcess(build(t, "inverted_index", "{}"))}
	if got := s.ask("recommend_from_id", `"ann", 1`); !strings.Contains(got, "jubatus config recommender") {
		t.Errorf("got %s", got)
	}
	for text, want := range map[string]string{
		`{"method": "items"}`: `needs "edition": 3`,
		`{"edition": 2, "method": "items", "converter": "auto"}`: "has no converter",
	} {
		cfg, err := config.Parse([]byte(text))
		if err == nil {
			_, err = New(cfg, goldentest.Env(false))
		}
		if e := new(config.Error); !errors.As(err, &e) || !strings.Contains(e.Diagnostic(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

// Users have 30 of 20,000 items, whose frequencies fall with their ranks.
func BenchmarkGoalRecommenderGrowth(b *testing.B) {
	run := func(users int) func(int) {
		return func(int) {
			s, zipf := newShop(b), rand.NewZipf(rand.New(rand.NewPCG(1, 1)), 1.01, 10, 20_000)
			for user := range users {
				var pairs strings.Builder
				for range 30 {
					fmt.Fprint(&pairs, "i", zipf.Uint64(), " 1 ")
				}
				s.rate(fmt.Sprint(user), pairs.String())
			}
			for user := range 500 {
				s.ask("recommend_from_id", fmt.Sprintf(`"%d", 10`, user))
			}
		}
	}
	goal.Ratio(b, "recommender: time for 50,000 users / for 5,000, each with 500 recommendations", 3, run(5000), run(50_000), 15)
}

// Visitors have 6 of 3,000 items, whose frequencies fall with their ranks.
func BenchmarkGoalRecommendationAmongManyUsers(b *testing.B) {
	among := func(users int) func(int) {
		s, zipf := newShop(b), rand.NewZipf(rand.New(rand.NewPCG(1, 1)), 1.01, 10, 3000)
		for user := range users {
			var pairs strings.Builder
			for range 6 {
				fmt.Fprint(&pairs, "i", zipf.Uint64(), " 1 ")
			}
			s.rate(fmt.Sprint(user), pairs.String())
		}
		return func(step int) {
			for user := range 100 {
				s.ask("recommend_from_id", fmt.Sprintf(`"%d", 10`, 100*step+user))
			}
		}
	}
	goal.Ratio(b, "recommender: time of a recommendation among 160,000 users / among 10,000", 21, among(10_000), among(160_000), 2)
}
