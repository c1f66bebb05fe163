package overview

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// patience is how long a process may take to answer. With the pause between two polls, it must be less than two seconds.
const patience = 800 * time.Millisecond

// question is a request for the activity report of one process.
type question struct {
	activity.Process
	since float64 // the time up to which the process's activity is known
}

// answer is a process's report, or why there is none.
type answer struct {
	report *activity.Report
	err    error
}

// askAll asks processes at the same time. The result has the same order.
func (w *watch) askAll(ctx context.Context, all []question) []answer {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	answers := make([]answer, len(all))
	var wg sync.WaitGroup
	for i, q := range all {
		wg.Go(func() { answers[i].report, answers[i].err = w.ask(ctx, q) })
	}
	wg.Wait()
	return answers
}

// readings returns the vitals in the answers to questions.
func readings(asked []question, answers []answer, sent, received time.Time) (all []activity.Reading) {
	for i, a := range answers {
		if a.err == nil {
			all = append(all, activity.Reading{
				Process: asked[i].Process, Vitals: a.report.Vitals,
				Sent: activity.Seconds(sent), Received: activity.Seconds(received),
			})
		}
	}
	return all
}

func (w *watch) ask(ctx context.Context, q question) (*activity.Report, error) {
	call := func(method string, params []byte) ([]byte, error) { return w.pool.Call(ctx, q.Addr, 0, method, params) }
	if q.Addr == w.node.Addr() {
		call = func(method string, params []byte) ([]byte, error) { return w.node.server.Call(ctx, method, params) }
	}
	result, err := call(Method, mpack.AppendFloat64(mpack.AppendArrayHeader(nil, 1), q.since))
	var refused *rpc.RemoteError
	switch {
	case errors.As(err, &refused):
		return w.askOriginal(q, call), nil
	case err != nil:
		return nil, err
	}
	r := mpack.NewReader(result)
	text, err := r.Raw()
	report := &activity.Report{}
	if err == nil {
		err = json.Unmarshal(text, report)
	}
	if err != nil {
		return nil, fmt.Errorf("invalid report: %w", err)
	}
	return report, nil
}

// askOriginal builds a report for a process of the original Jubatus, which answers but lacks the method get_activity.
func (w *watch) askOriginal(q question, call func(method string, params []byte) ([]byte, error)) *activity.Report {
	report := &activity.Report{Metrics: activity.Metrics{Active: q.Active}}
	method := map[string]string{activity.Server: "get_status", activity.Proxy: "get_proxy_status"}[q.Kind]
	if method == "" {
		return report
	}
	result, err := call(method, mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), w.cluster.Name))
	if err != nil {
		return report
	}
	status := readStatus(result)
	number := func(key string) uint64 {
		n, _ := strconv.ParseUint(status[key], 10, 64) // 0 if it is missing
		return n
	}
	report.Started = float64(number("start_time"))
	report.Memory = int64(number("RSS")) * 1024
	report.Unshared = number("linear_mixer.count")
	return report
}

// readStatus decodes the result of get_status, as far as it is valid: a map with
// the status of one process.
func readStatus(result []byte) map[string]string {
	status := make(map[string]string)
	r := mpack.NewReader(result)
	if n, err := r.MapHeader(); err != nil || n != 1 || r.Skip() != nil {
		return status
	}
	n, err := r.MapHeader()
	for i := 0; i < n && err == nil; i++ {
		var key, value string
		if key, err = r.String(); err != nil {
			break
		}
		value, err = r.String()
		status[key] = value
	}
	return status
}
