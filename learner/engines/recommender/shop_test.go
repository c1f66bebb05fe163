package recommender

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// baskets are some users with the same items, in which # stands for the user's number.
type baskets struct {
	users int
	items string
}

func (s shop) fill(all ...baskets) {
	for i, b := range all {
		for user := range b.users {
			s.rate(fmt.Sprint(i, "-", user), strings.ReplaceAll(strings.ReplaceAll(b.items, " ", " 1 ")+" 1", "#", fmt.Sprint(user)))
		}
	}
}

// shopWithoutEvents returns a shop with a model from before release 1.6.0, whose rows have no order.
func shopWithoutEvents(t *testing.T, all ...baskets) shop {
	s, e := shopOf(t, itemsConfig)
	goldentest.Load(t, e, untimedModel(t), engine.FromFile)
	s.fill(all...)
	return s
}

// ranked returns the recommended items without their scores.
func (s shop) ranked(method, args string) string {
	var items []string
	for i, field := range strings.Fields(s.ask(method, args)) {
		if i%2 == 0 {
			items = append(items, field)
		}
	}
	return strings.Join(items, " ")
}

// However many buyers of a bestseller are more similar or were stored earlier, its accessories are found.
func TestBestsellers(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	for name, c := range map[string]struct {
		baskets []baskets
		want    string
	}{
		"most buy nothing else":  {[]baskets{{5000, "phone"}, {100, "phone case"}}, "case"},
		"most buy the same item": {[]baskets{{5000, "phone bag"}, {100, "phone case charger"}}, "bag case charger"},
		"most buy a rare item":   {[]baskets{{5000, "phone rare#"}, {100, "phone case charger"}}, "case charger"},
		"equally similar buyers": {[]baskets{{5000, "phone bag"}, {6000, "phone case"}}, "case"},
	} {
		few := append([]baskets{{300, "bread milk"}}, c.baskets...)
		many := append([]baskets{{20_000, "bread# milk#"}}, c.baskets...)
		timed := newShop(t)
		timed.fill(few...)

		// Only a model without events searches the index, whose kind depends on the number of items.
		for search, s := range map[string]shop{
			"the timeline":           timed,
			"an index of few items":  shopWithoutEvents(t, few...),
			"an index of many items": shopWithoutEvents(t, many...),
		} {
			if got := s.ranked("recommend_from_datum", fmt.Sprint(rated("phone 1"), ",", len(strings.Fields(c.want)))); got != c.want {
				t.Errorf("%s, in %s: got %s, want %s", name, search, got, c.want)
			}
		}
	}
	s := newShop(t)
	s.fill(baskets{400, "phone"}, baskets{100, "phone case"})
	s.want("complete_row_from_id", `"0-0"`, "case 1 phone 1")
}

func TestAllowedAndExcludedItems(t *testing.T) {
	s := newShop(t)
	s.fill(baskets{1, "phone"}, baskets{5000, "phone bag"}, baskets{100, "phone case charger"}, baskets{300, "bread milk"})
	for _, c := range []struct{ suffix, items, want string }{
		{"except", ``, "bag case"},
		{"except", `"bag", "case", "unknown"`, "charger bread"},
		{"among", ``, ""},
		{"among", `"milk", "charger", "milk", "bread"`, "charger bread"},
		{"among", `"phone", "unknown", "milk"`, "milk"},
	} {
		for method, user := range map[string]string{"recommend_from_id_": `"0-0"`, "recommend_from_datum_": rated("phone 1")} {
			if got := s.ranked(method+c.suffix, user+", 2, ["+c.items+"]"); got != c.want {
				t.Errorf("%s%s %s: got %s, want %s", method, c.suffix, c.items, got, c.want)
			}
		}
	}
	s.want("recommend_from_id_among", `"new", 2, ["case", "milk"]`, "milk 0 case 0")
	s.want("recommend_from_id_among", `"new", 2, ["case", []]`, goldentest.BadArgument.Error())
}

func TestDeletingAnItem(t *testing.T) {
	e := goldentest.Build(t, New, itemsConfig, goldentest.Env(false))
	s := shop{t, goldentest.InProcess(e)}
	s.fill(baskets{300, "phone recalled case"}, baskets{1, "recalled"})
	s.want("delete_item", `"recalled"`, "true")
	s.want("delete_item", `"recalled"`, "false")
	s.rate("0-0", "bag 2")
	s.want("decode_row", `"0-0"`, "bag 2 case 1 phone 1")
	s.want("recommend_from_id", `"1-0", 9`, "case 0 phone 0 bag 0")
	if bytes.Contains(e.Pack(nil), []byte("recalled")) {
		t.Error("the model still has the item's name")
	}
	s.rate("0-1", "recalled 1")
	s.want("recommend_from_datum", rated("recalled 1")+", 2", "case 0.5 phone 0.5") // the only two choices are equally likely
	if got := (shop{t, goldentest.InProcess(build(t, "inverted_index", "{}"))}).ask("delete_item", `"x"`); !strings.Contains(got, "only the method") {
		t.Errorf("with another method: %s", got)
	}
}

// Neither a MIX that is under way, later updates nor a replay bring a deleted item back.
func TestDeletedItemsStayDeleted(t *testing.T) {
	c := goldentest.NewCluster(t, New, "recommender", itemsConfig, 3)
	c.RingOrder = func(string) []int { return []int{0, 1, 2} }
	nodes := []shop{{t, c.Caller(0)}, {t, c.Caller(1)}, {t, c.Caller(2)}}
	rate := func(user, pairs string) {
		c.Passed.Add(1)
		nodes[0].rate(user, pairs)
		nodes[1].rate(user, pairs)
	}
	rate("ann", "phone 1 recalled 1")
	c.Mix()
	rate("bob", "phone 1 recalled 1")
	nodes[2].want("delete_item", `"recalled"`, "true")
	c.Mix()
	c.Passed.Add(1)
	nodes[0].want("delete_item", `"recalled"`, "true")
	nodes[1].want("delete_item", `"recalled"`, "true")
	rate("ann", "case 1")
	c.Mix()
	for i, s := range nodes {
		s.want("recommend_from_id", `"new", 9`, "phone 0 case 0")
		shop{t, goldentest.InProcess(c.Replay(t, i))}.want("recommend_from_id", `"new", 9`, "phone 0 case 0")
	}
}

// After clear_row and a MIX, no model has the user's id or an item that only this user had.
func TestClearedUsersLeaveNoNames(t *testing.T) {
	for _, others := range []baskets{{3, "phone case"}, {600, "phone case"}, {600, "case other# more# most#"}} { // no index, and both kinds
		c := goldentest.NewCluster(t, New, "recommender", itemsConfig, 2)
		c.RingOrder = func(string) []int { return []int{0} }
		alone := goldentest.Build(t, New, `{"edition": 3, "method": "items", "parameter": {"unlearner": "lru", "unlearner_parameter": {"max_size": 999}}}`, goldentest.Env(false))
		for _, s := range []shop{{t, c.Caller(0)}, {t, goldentest.InProcess(alone)}} {
			s.rate("secret-user", "case 2 secret-item 3 secret-return 1")
			s.rate("secret-user", "secret-return 0")
			s.fill(others, baskets{1, "case bag"})
			c.Mix()
			s.want("clear_row", `"secret-user"`, "true")
			c.Mix()
		}
		for i, e := range append(c.Engines, alone) {
			s, model := shop{t, goldentest.InProcess(e)}, e.Pack(nil)
			if bytes.Contains(model, []byte("secret")) {
				t.Errorf("beside %v, model %d has a name", others, i)
			}
			answers := func() string {
				return s.ask("recommend_from_id", `"1-0", 3`) + s.ask("similar_row_from_id", `"1-0", 3`) + s.ask("decode_row", `"1-0"`)
			}
			before := answers()
			goldentest.Load(t, e, model, engine.FromFile)
			if answers() != before {
				t.Errorf("beside %v, model %d answers %s after loading, and %s before", others, i, answers(), before)
			}
		}
	}
}
