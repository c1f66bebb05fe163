// Package bench implements "jubatus bench", which makes many calls to a server
// and measures how long they take.
package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/rpc/client/gateways"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Command returns the command.
func Command() *cli.Command {
	return command.New(command.Spec{
		Name:      "bench",
		Usage:     "measure how many calls a server answers, and how fast",
		UsageText: "jubatus bench [OPTION...] ADDR [NAME]",
		Description: `Calls a server, or a proxy with the cluster's NAME, with generated data that fit its
type:

   jubatus bench localhost:9199

Without --rate, each connection makes its next call when the last one was answered
(closed loop). This shows how many calls the server can answer. With --rate, calls
are sent at that rate whether or not earlier ones were answered (open loop), and
their latencies count from the time when they were due. This shows how long clients
wait at that load, including the time when the server did not respond at all.

ADDR can be several gateways, separated by commas, which then share the connections.
If one fails, its calls count as errors, and its connections move to the others.

Calls that change the model are only made if a server is alone and has no data yet,
or with --write.

Exit codes: 0 success, 1 invalid usage or data, 2 the server returned errors only,
3 no response.`,
		Flags: append([]cli.Flag{
			&cli.IntFlag{Name: "connections", Aliases: []string{"c"}, Value: 4, Usage: "`NUMBER` of connections"},
			&cli.Float64Flag{Name: "rate", Aliases: []string{"r"}, Usage: "`CALLS` to send per second on all connections together (open loop)"},
			&cli.IntFlag{Name: "pipeline", Value: 1, Usage: "`CALLS` that each connection of a closed loop has under way"},
			&cli.DurationFlag{Name: "duration", Aliases: []string{"d"}, Value: 10 * time.Second, Usage: "`TIME` to measure"},
			&cli.DurationFlag{Name: "warmup", Value: time.Second, Usage: "`TIME` to make calls before that"},
			&cli.DurationFlag{Name: "timeout", Value: 10 * time.Second, Usage: "`TIME` limit for each call"},
			&cli.StringFlag{Name: "method", Aliases: []string{"m"}, Usage: "only call this `METHOD`"},
			&cli.StringFlag{Name: "data", Usage: "`FILE` with the method's arguments in JSON, one call per line, as in HTTP requests"},
			&cli.BoolFlag{Name: "write", Usage: "also make calls that change the model if it has data"},
			&cli.Float64Flag{Name: "read_share", Value: 0.5, Usage: "`SHARE` of calls that do not change the model, from 0 to 1"},
			&cli.IntFlag{Name: "batch", Value: 1, Usage: "`NUMBER` of data in each call, for methods that take several"},
			&cli.IntFlag{Name: "words", Value: 20, Usage: "`NUMBER` of words in each text"},
			&cli.IntFlag{Name: "numbers", Value: 5, Usage: "`NUMBER` of numbers in each datum"},
			&cli.IntFlag{Name: "labels", Value: 10, Usage: "`NUMBER` of labels, keys, arms or keywords"},
			&cli.Uint64Flag{Name: "seed", Value: 1, Usage: "`NUMBER` that determines the data"},
			command.FormatFlag(""),
			&cli.BoolFlag{Name: "progress", Usage: "report progress every second even if standard error is not a terminal"},
		}, connect.ServerFlags()...),
		Args: "ADDR [NAME]",
		Run:  action,
	})
}

func action(c *cli.Context, args []string) error {
	s, err := parse(c, args)
	if err != nil {
		return err
	}
	server, err := connect.FindServer(c, s.Addr)
	if err != nil {
		return err
	}
	s.Addr = server.Addr
	ctx, stop := signal.NotifyContext(c.Context, syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	b := bench{settings: s, server: server, diag: c.App.ErrWriter, progress: c.Bool("progress") || progress.IsTerminal(c.App.ErrWriter)}
	p, err := b.run(ctx)
	if err != nil {
		return command.WithCode(err, outcome.Of(err).Exit)
	}
	if err := p.write(c.App.Writer, c.String("format")); err != nil {
		return fmt.Errorf("print the result: %w", err)
	}
	if p.Calls == 0 && p.Failed > 0 {
		return command.Exit(outcome.ExitRemote)
	}
	return nil
}

func parse(c *cli.Context, args []string) (settings, error) {
	s := settings{
		Addr: args[0], Name: command.Optional(args, 1),
		Method: c.String("method"), Data: c.String("data"), Write: c.Bool("write"), ReadShare: c.Float64("read_share"),
		Connections: c.Int("connections"), Pipeline: c.Int("pipeline"), Rate: c.Float64("rate"),
		Duration: c.Duration("duration").Seconds(), Warmup: c.Duration("warmup").Seconds(), Timeout: c.Duration("timeout").Seconds(),
		Seed:  c.Uint64("seed"),
		shape: shape{Words: c.Int("words"), Numbers: c.Int("numbers"), Labels: c.Int("labels"), Batch: c.Int("batch")},
	}
	switch {
	case s.Connections < 1 || s.Pipeline < 1 || s.Batch < 1 || s.Labels < 1:
		return s, errors.New("connections, pipeline, batch and labels must be at least 1")
	case s.Words < 0 || s.Numbers < 0 || s.Words+s.Numbers == 0:
		return s, errors.New("data need words or numbers")
	case !(s.Rate >= 0 && s.Rate <= 1e7) || c.IsSet("rate") && s.Rate == 0:
		return s, errors.New("rate must be above 0 and at most 10000000")
	case s.Rate > 0 && c.IsSet("pipeline"):
		return s, errors.New("pipeline has no meaning with a rate: calls are sent when they are due")
	case s.Duration <= 0 || s.Warmup < 0 || s.Timeout <= 0:
		return s, errors.New("duration and timeout must be above 0, and warmup must not be negative")
	case !(s.ReadShare >= 0 && s.ReadShare <= 1):
		return s, errors.New("read_share must be from 0 to 1")
	case s.Data != "" && s.Method == "":
		return s, errors.New("data needs a method")
	}
	return s, nil
}

// bench is one execution of "jubatus bench".
type bench struct {
	settings
	server   connect.Server
	diag     io.Writer
	progress bool
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// plan inspects the server, and prepares the workload for it.
func (b *bench) plan(ctx context.Context) (*target, *workload, error) {
	client := b.server.Open(seconds(b.Timeout))
	defer client.Close()
	lease, err := client.Dial(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", b.Addr, connect.Explain(err))
	}
	defer lease.Release()

	server, err := inspect(ctx, lease.Conn, b.Name)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", lease.Conn.Addr(), err)
	}
	work, err := b.prepare(ctx, lease.Conn, server)
	return server, work, err
}

func (b *bench) run(ctx context.Context) (*report, error) {
	server, work, err := b.plan(ctx)
	if err != nil {
		return nil, err
	}

	options := b.server.Client()
	options.ConnectTimeout = seconds(b.Timeout)
	all := gateways.New(gateways.Split(b.Addr), options, connect.IdleLimit)
	defer all.Close()
	d := &driver{
		gateways: all, work: work,
		connections: b.Connections, pipeline: b.Pipeline, rate: b.Rate, timeout: seconds(b.Timeout),
	}
	if err := d.connect(ctx); err != nil {
		return nil, fmt.Errorf("%s: %w", b.Addr, connect.Explain(err))
	}
	d.begin = time.Now()
	r := newRecorder(len(work.methods), d.begin.Add(seconds(b.Warmup)), seconds(b.Duration))
	d.recorder, d.until = r, r.until
	watched, stop := context.WithCancel(ctx)
	cpu := make(chan time.Duration, 1)
	go func() { cpu <- b.watch(watched, r, d.until, server.pid) }()
	d.run(ctx)
	stop()
	if d.recorder.until.Before(r.from) {
		<-cpu
		return nil, errors.New("interrupted before the measurement")
	}
	p := newReport(b.settings, r, work.methods, d.unsent, <-cpu)
	p.ClientSlow = d.unsent > 0 && !d.full
	p.Interrupted = ctx.Err() != nil
	return p, nil
}

// watch reports progress until ctx is done. It returns the CPU time that the server used during the measurement.
func (b *bench) watch(ctx context.Context, r *recorder, until time.Time, pid int) (cpu time.Duration) {
	from, end := time.NewTimer(time.Until(r.from)), time.NewTimer(time.Until(until))
	defer from.Stop()
	defer end.Stop()
	var before time.Duration
	measuring := false
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for begin := time.Now(); ; {
		select {
		case <-ctx.Done():
			if measuring {
				cpu = processorTime(pid) - before
			}
			return cpu
		case <-from.C:
			before, measuring = processorTime(pid), true
		case <-end.C:
			if measuring {
				cpu, measuring = processorTime(pid)-before, false
			}
		case now := <-tick.C:
			recent, faults := r.progress()
			if !b.progress {
				continue
			}
			phase := ""
			if now.Before(r.from) {
				phase = "  (warm-up)"
			} else if now.After(until.Add(time.Second / 2)) {
				phase = "  (waiting for answers)"
			}
			fmt.Fprintf(b.diag, "%4.0f s  %8d calls  p50 %-8s p99 %-8s %d errors%s\n", now.Sub(begin).Seconds(),
				recent.TotalCount(), round(float64(recent.ValueAtPercentile(50))/1e9), round(float64(recent.ValueAtPercentile(99))/1e9), faults, phase)
		}
	}
}
