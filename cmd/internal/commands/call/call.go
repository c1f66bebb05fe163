// Package call implements "jubatus call", which calls any method from a shell,
// with JSON arguments and results.
package call

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/exit"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/service/jsonwire"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Command returns the command.
func Command() *cli.Command {
	return &cli.Command{
		Name:      "call",
		Usage:     "call a method of a server or proxy, with JSON arguments and results",
		UsageText: "jubatus call [OPTION...] ADDR NAME METHOD [JSON...]\njubatus call [OPTION...] ADDR NAME METHOD -\njubatus call --no-name [OPTION...] ADDR METHOD [JSON...]",
		Description: `Calls METHOD with the cluster's NAME ("" for a standalone server) and the given
arguments, and prints the result:

   jubatus call localhost:9199 "" classify '{"text": "hello", "price": 9.5}'

Arguments have the same format as in HTTP requests: data and structs are
objects, or arrays as in the RPC protocol, and a list of one element can be
written as that element. Results have the format of the RPC protocol. Bytes that
are not valid UTF-8 are written as {"$b64":"..."}, and doubles that JSON does not
support as {"$f64":"NaN"}. For unknown methods, numbers with a decimal point or
an exponent are doubles, and all others are integers.

If the only argument is -, each line of standard input is one call: a JSON array
of its arguments, or the body of an HTTP request. Blank lines are skipped. Calls
are sent without waiting for responses and executed in order. One line is printed
for each: its result, or {"error": {"code": ..., "line": ..., "message": ...}}.
Calls that were not executed are retried, for example while the server restarts.
The code no_response means that a call may have been executed. After SIGTERM or
SIGINT, the lines that were read are completed.

Exit codes: 0 success, 1 invalid usage or JSON, 2 error returned by the server,
3 no response, or the call may have been executed.`,
		Flags: append([]cli.Flag{
			&cli.DurationFlag{Name: "timeout", Value: 10 * time.Second, Usage: "time limit for connecting and for each call; 0 for no limit"},
			&cli.DurationFlag{Name: "retry", Value: 5 * time.Minute, Usage: "with -, how long to retry a call that was not executed"},
			&cli.BoolFlag{Name: "no-name", Usage: "omit NAME, for internal methods such as do_mix and get_diff"},
		}, connect.Flags()...),
		Action: action,
	}
}

func action(c *cli.Context) error {
	request, args, err := parse(c)
	if err != nil {
		return fail(err, exit.Usage)
	}
	connection, err := connect.Parse(c, request.addr)
	if err != nil {
		return fail(err, exit.Usage)
	}
	o := connection.Client()
	o.Timeout, o.ConnectTimeout = c.Duration("timeout"), c.Duration("timeout")
	if len(args) == 1 && args[0] == "-" {
		signals := make(chan os.Signal, 1)
		signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
		defer signal.Stop(signals)
		s := stream{request: request, client: o, retry: c.Duration("retry"), signals: signals, in: c.App.Reader, out: c.App.Writer, diag: c.App.ErrWriter}
		return s.run(c.Context)
	}
	client := rpc.NewClient(request.addr, o)
	defer client.Close()
	if err := client.Ready(c.Context); err != nil {
		return fail(fmt.Errorf("%s: %w", request.addr, connect.Explain(err)), exit.NoAnswer)
	}
	result, err := request.once(c.Context, client, args)
	if err != nil {
		return fail(connect.Explain(err), exit.Code(err))
	}
	if _, err := fmt.Fprintf(c.App.Writer, "%s\n", result); err != nil {
		return fail(fmt.Errorf("print result: %w", err), exit.Usage)
	}
	return nil
}

// maxError is the maximum length of an error in the output.
const maxError = 4000

func fail(err error, code int) error {
	return cli.Exit("jubatus call: "+activity.Visible(err.Error(), maxError), code)
}

// request contains what all calls of one command have in common.
type request struct {
	addr, name, method string
	named              bool
}

func parse(c *cli.Context) (request, []string, error) {
	args := c.Args().Slice()
	r := request{named: !c.Bool("no-name")}
	switch {
	case r.named && len(args) < 3:
		return r, nil, errors.New("ADDR, NAME and METHOD are needed; see jubatus call --help")
	case r.named:
		r.addr, r.name, r.method = args[0], args[1], args[2]
		return r, args[3:], nil
	case len(args) < 2:
		return r, nil, errors.New("ADDR and METHOD are needed; see jubatus call --help")
	default:
		r.addr, r.method = args[0], args[1]
		return r, args[2:], nil
	}
}

// once makes one call and returns its result as JSON.
func (r request) once(ctx context.Context, client *rpc.Client, args []string) (string, error) {
	texts := make([][]byte, len(args))
	for i, a := range args {
		texts[i] = []byte(a)
	}
	params, err := r.params(texts)
	if err != nil {
		return "", err
	}
	result, err := client.Call(ctx, r.method, params)
	if err != nil {
		return "", err
	}
	return render(result)
}

func render(result []byte) (string, error) {
	reader := mpack.NewReader(result)
	text, err := jsonwire.AppendText(nil, &reader)
	if err != nil {
		return "", fmt.Errorf("the answer cannot be shown: %w", err)
	}
	return activity.VisibleJSON(string(text)), nil
}
