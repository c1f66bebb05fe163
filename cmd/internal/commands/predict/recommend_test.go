package predict

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

var errRefused = errors.New("refused")

// slowRecommender recommends the item iN to the user N. It answers later users faster, so their calls overtake.
type slowRecommender struct {
	client.Transport
	refused int // the first user for whom it fails

	mu              sync.Mutex
	running, atOnce int
}

func (s *slowRecommender) Call(_ context.Context, _ string, params []byte, _ bool) ([]byte, error) {
	var id string
	mpack.Decode(new(mpack.NewReader(params))).Fields(nil, &id)
	user, err := strconv.Atoi(id)
	if err != nil || user >= s.refused {
		return nil, errRefused
	}

	s.count(1)
	time.Sleep(time.Second / time.Duration(1+user))
	s.count(-1)

	result := mpack.AppendArrayHeader(mpack.AppendArrayHeader(nil, 1), 2)
	return mpack.AppendFloat64(mpack.AppendRaw(result, "i"+id), 1), nil
}

func (s *slowRecommender) count(calls int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running += calls
	s.atOnce = max(s.atOnce, s.running)
}

// answer writes the items for a table of users, as for a model in this process.
func (s *slowRecommender) answer(ctx context.Context, in io.Reader, out io.Writer) error {
	file, err := table.Open(ctx, "-", in, dataset.Options{Names: []string{"user"}}, firstToPredict, nil)
	if err != nil {
		return err
	}
	defer file.Close()

	r := &recommendation{model: client.New(s).Recommender(""), out: newOutput(out, "csv", examples.Unused(file), []string{"item"})}
	_, err = r.run(ctx, (&estimator.Model{Type: "recommender"}).PredictionFlow(), 0)
	return errors.Join(err, r.out.flush())
}

// usersAndItems returns a table of n users, and the output for it.
func usersAndItems(n int) (input, output string) {
	input, output = "user\n", "user,item\n"
	for user := range n {
		input += fmt.Sprintln(user)
		output += fmt.Sprintf("%d,i%d\n", user, user)
	}
	return input, output
}

func TestRecommendationsKeepTheirOrder(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	const users = 700
	input, _ := usersAndItems(users)
	for _, processors := range []int{1, 2, 16} {
		runtime.GOMAXPROCS(processors)
		for _, refused := range []int{0, 1, 15, 16, 17, 600, users - 1, users} {
			synctest.Test(t, func(t *testing.T) {
				var got strings.Builder
				model := &slowRecommender{refused: refused}
				err := model.answer(t.Context(), strings.NewReader(input), &got)

				if _, want := usersAndItems(refused); got.String() != want || model.running > 0 {
					t.Errorf("%d processors, %d good rows: %d calls still run, and the output is\n%s", processors, refused, model.running, &got)
				}
				if refused < users && !strings.HasPrefix(fmt.Sprint(err), fmt.Sprintf("line %d: ", refused+2)) {
					t.Errorf("%d processors, %d good rows: %v", processors, refused, err)
				}
				if refused == users && (err != nil || model.atOnce < processors) {
					t.Errorf("%d processors: %d calls at once, %v", processors, model.atOnce, err)
				}
			})
		}
	}
}

func TestPipeGetsEachRecommendationAtOnce(t *testing.T) {
	in, users := pipe(t)
	items, out := pipe(t)
	done := make(chan error)
	go func() { done <- (&slowRecommender{refused: 1000}).answer(t.Context(), in, out) }()

	if err := items.SetReadDeadline(time.Now().Add(poll.Limit)); err != nil {
		t.Error(err)
	}
	lines := bufio.NewScanner(items)
	for _, step := range []struct{ send, want string }{{"user\n900\n", "user,item"}, {"", "900,i900"}, {"901\n", "901,i901"}, {"902\n", "902,i902"}} {
		fmt.Fprint(users, step.send)
		if !lines.Scan() || lines.Text() != step.want {
			t.Errorf("got %q, want %q: %v", lines.Text(), step.want, lines.Err())
		}
	}

	users.Close()
	if err := <-done; err != nil {
		t.Error(err)
	}
}

// pipe returns the ends of a pipe, which is closed after the test.
func pipe(t *testing.T) (r, w *os.File) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		r.Close()
		w.Close()
	})
	return r, w
}
