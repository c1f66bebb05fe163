package learn

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/training/ratings"
)

// rankingTest runs learn, and returns the result of its test.
func rankingTest(t *testing.T, args string) ratings.Score {
	t.Helper()
	var p struct{ Ranking struct{ Test ratings.Score } }
	code, stdout, stderr := execute("", strings.Fields(args+" --format json")...)
	if err := json.Unmarshal([]byte(stdout), &p); code != 0 || err != nil {
		t.Fatalf("%s: code %d, %v, %s", args, code, err, stderr)
	}
	return p.Ranking.Test
}

// The file is sorted by users, each of whom buys in one of ten departments.
func TestRecommenderBeatsPopularity(t *testing.T) {
	orders, r := "customer,product\n", rand.New(rand.NewPCG(1, 1))
	for user := range 300 {
		for range 8 {
			orders += fmt.Sprintf("u%d,%d\n", user, user%10*100+r.IntN(15))
		}
	}
	folder(t, map[string]string{"orders.csv": orders})
	if s := rankingTest(t, "orders.csv --type recommender --user customer --item product --test 20%"); s.Users < 250 || s.NDCG < 0.4 || s.Popularity > 0.1 {
		t.Errorf("got %+v", s)
	}
}

func TestRatingsFromAFileToPredictions(t *testing.T) {
	folder(t, map[string]string{
		"stars.csv": "wer;film;sterne\n007;alien;4,5\nbob;alien;3\nbob;up;1\nbob;brazil;2\neve;zorro;5\njoe;zorro;4\n;up;1\njoe;up;\nbob;brazil;5\n",
		"test.csv":  "sterne;film;wer\n3;up;007\n1;brazil;007\n5;alien;007\n-1;up;eve\n",
		"more.json": `{"u": "bob", "i": 1042, "r": 9}`,
		"users.csv": "town,wer\nOslo,007\nRome,7\n",
	})
	// The model ranks brazil and up, and popularity zorro before them.
	ideal, second := 3+1/math.Log2(3), 1/math.Log2(3)
	s := rankingTest(t, "stars.csv --user wer --item film --rating sterne --test test.csv")
	if s.Users != 1 || math.Abs(s.NDCG-(1+3*second)/ideal)+math.Abs(s.Popularity-(second+1.5)/ideal) > 1e-9 {
		t.Errorf("got %+v", s)
	}
	code, stdout, stderr := executeAny("", "predict", "stars.jubatus", "users.csv", "--top", "4")
	if want := "town,wer,item_1,item_2,item_3,item_4\nOslo,007,brazil,up,zorro,\nRome,7,alien,zorro,brazil,up\n"; code != 0 || stdout != want ||
		!strings.Contains(stderr, "line 3: the user is unknown") {
		t.Errorf("code %d\n%s%s", code, stdout, stderr)
	}
	if code, _, stderr := execute("", strings.Fields("more.json --from stars.jubatus --user u --item i --rating r --out later")...); code != 0 {
		t.Fatal(stderr)
	}
	if _, stdout, stderr = executeAny("id\n007\n", "predict", "later.jubatus", "-", "--top", "2"); stdout != "id,item_1,item_2\n007,1042,brazil\n" {
		t.Errorf("after --from:\n%s%s", stdout, stderr)
	}
	if _, _, stderr = execute("", strings.Fields("stars.csv --user wer --item film --rating sterne")...); !strings.Contains(stderr, "2 rows lack") {
		t.Errorf("the warnings are %q", stderr)
	}
}

func TestRefusalsOfARecommender(t *testing.T) {
	folder(t, map[string]string{"o.csv": "u,i,r\nann,tea,1\nbob,jam,good\n", "c.json": `{"edition": 3, "method": "cosine"}`})
	if code, _, stderr := execute("", "o.csv", "--user", "u", "--item", "i"); code != 0 {
		t.Fatal(stderr)
	}
	for args, want := range map[string]string{
		"learn o.csv --type recommender --user u":       "needs --user COLUMN and --item COLUMN",
		"learn o.csv --type anomaly --user u":           "are for --type recommender",
		"learn o.csv --user u --item i --label r":       "--label is not for a recommender",
		"learn o.csv --user u --item 1":                 "different columns",
		"learn o.csv --user u --item x":                 `--item: there is no column "x"`,
		"learn o.csv --user u --item i --rating r":      `line 3: the rating "good" is not a number`,
		"learn o.csv --user u --item i --time r":        `line 3: --time: "good" in the column "r" is neither`,
		"learn o.csv --user u --item i --test 20":       "a share such as 20%",
		"learn o.csv --user u --item i --test 50%":      "no user has a further item",
		"learn o.csv --user u --item i --config c.json": `only the method "items"`,
		"predict o.jubatus o.csv --user customer":       `there is no column "customer"`,
		"predict o.jubatus o.csv --top 0":               "--top must be from 1",
	} {
		if code, _, stderr := executeAny("", strings.Fields(args)...); code == 0 || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s, want %s", args, code, stderr, want)
		}
	}
}

// newsFile returns the clicks of 51 readers on the latest articles, in some order of their times.
func newsFile(times []int) string {
	text := "reader,article,time\n"
	for _, at := range times {
		text += fmt.Sprintf("u%d,a%d,%d\n", at*at%101, at/20+at%3, 1_700_000_000+at)
	}
	return text
}

func TestLearningALogInTheOrderOfTime(t *testing.T) {
	shuffled := rand.New(rand.NewPCG(1, 1)).Perm(400)
	sorted := slices.Sorted(slices.Values(shuffled))
	reversed := slices.Clone(sorted)
	slices.Reverse(reversed)
	folder(t, map[string]string{"sorted.csv": newsFile(sorted), "shuffled.csv": newsFile(shuffled), "reversed.csv": newsFile(reversed)})

	const columns = " --user reader --item article --force --out news"
	for _, args := range []string{"sorted.csv", "shuffled.csv --time time", "reversed.csv --time time", "shuffled.csv", "reversed.csv"} {
		// Most articles of the last rows did not exist before, so only a test that sees the future finds them.
		if s := rankingTest(t, args+columns+" --test 40%"); s.Random != "" || s.NDCG > 0.3 {
			t.Errorf("%s: got %+v", args, s)
		}
		_, stdout, _ := executeAny("reader\nnew\n", "predict", "news.jubatus", "-", "--top", "1")
		if !regexp.MustCompile("new,a(1[89]|2[01])\n").MatchString(stdout) {
			t.Errorf("%s: a new reader gets %q, want one of the last four of all 22 articles", args, stdout)
		}
	}
}

func TestWarningAboutDroppedUsers(t *testing.T) {
	before := serverStatus{"a": {"dropped_users": "10"}, "b": {"dropped_users": "0"}}
	after := serverStatus{"a": {"dropped_users": "17"}, "b": {"dropped_users": "5"}, "was away": {"dropped_users": "99"}}
	expect(t, fmt.Sprint(droppedUsers(before, after)), "dropped 7 of")
	if got := droppedUsers(after, after); got != nil {
		t.Errorf("without a change, got %q", got)
	}
}
