// Package call implements "jubatus call", which calls any method from a shell,
// with JSON arguments and results.
package call

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Command returns the command.
func Command() *cli.Command {
	return command.New(command.Spec{
		Name:      "call",
		Usage:     "call a method of a server or proxy, with JSON arguments and results",
		UsageText: "jubatus call [OPTION...] ADDR NAME METHOD [JSON...]\njubatus call [OPTION...] ADDR NAME METHOD -\njubatus call --no-name [OPTION...] ADDR METHOD [JSON...]",
		Description: `Calls METHOD with the cluster's NAME ("" for a standalone server) and the given
arguments, and prints the result:

   jubatus call localhost:9199 "" classify '{"text": "hello", "price": 9.5}'

ADDR can be several gateways of a cluster, separated by commas. If one fails, a
query goes to another, and so does an update that was certainly not executed.

Arguments have the same format as in HTTP requests: data and structs are
objects, or arrays as in the RPC protocol, and a list of one element can be
written as that element. Results have the format of the RPC protocol. Bytes that
are not valid UTF-8 are written as {"$b64":"..."}, and doubles that JSON does not
support as {"$f64":"NaN"}. For unknown methods, numbers with a decimal point or
an exponent are doubles, and all others are integers.

If the only argument is -, each line of standard input is one call: a JSON array
of its arguments, or the body of an HTTP request. Blank lines are skipped. Calls
are sent without waiting for responses. One server executes them in order, but a
proxy spreads those of the methods of Jubatus 1.1 over its servers.
One line is printed for each, in order:
its result, or {"error": {"code": ..., "line": ..., "message": ...}}.
Calls that were not executed are retried, for example while the server restarts.
The code no_response means that a call may have been executed. After SIGTERM or
SIGINT, the lines that were read are completed.

Exit codes: 0 success, 1 invalid usage or JSON, 2 error returned by the server,
3 no response, or the call may have been executed.`,
		Flags: append([]cli.Flag{
			&cli.DurationFlag{Name: "timeout", Value: 10 * time.Second, Usage: "time limit for connecting and for each call; 0 for no limit"},
			&cli.DurationFlag{Name: "retry", Value: 5 * time.Minute, Usage: "with -, how long to retry a call that was not executed"},
			&cli.BoolFlag{Name: "no-name", Usage: "omit NAME, for internal methods such as do_mix and get_diff"},
		}, connect.ServerFlags()...),
		Args:       "[WORD...]",
		DashedArgs: true,
		Run:        action,
	})
}

func action(c *cli.Context, words []string) error {
	request, args, err := parse(words, !c.Bool("no-name"))
	if err != nil {
		return err
	}
	lines := slices.Equal(args, []string{"-"})
	var params []byte
	if !lines {
		if params, err = request.encode(args); err != nil {
			return fail(err, outcome.ExitUsage)
		}
	}
	server, err := connect.FindServer(c, request.addr)
	if err != nil {
		return err
	}
	request.addr = server.Addr
	if lines {
		return request.callLines(c, server)
	}
	return request.callOnce(c, server, params)
}

// callLines makes one call for each line of the input.
func (r request) callLines(c *cli.Context, server connect.Server) error {
	o := server.Client()
	o.Timeout, o.ConnectTimeout = c.Duration("timeout"), c.Duration("timeout")
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	defer signal.Stop(signals)
	s := stream{request: r, client: o, retry: c.Duration("retry"), signals: signals, in: c.App.Reader, out: c.App.Writer, diag: c.App.ErrWriter}
	return s.run(c.Context)
}

// callOnce makes one call, and prints its result as JSON.
func (r request) callOnce(c *cli.Context, server connect.Server, params []byte) error {
	client := server.Open(c.Duration("timeout"))
	defer client.Close()

	if err := client.Connect(c.Context); err != nil {
		return fail(fmt.Errorf("%s: %w", server.Addr, connect.Explain(err)), outcome.ExitNoAnswer)
	}
	result, err := client.Call(c.Context, r.method, params, r.readsOnly())
	if err != nil {
		return fail(connect.Explain(err), outcome.Of(err).Exit)
	}
	text, err := render(result)
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintln(c.App.Writer, text); err != nil {
		return fmt.Errorf("print result: %w", err)
	}
	return nil
}

const maxError = 4000

func fail(err error, code int) error {
	return command.WithCode(errors.New(activity.Visible(err.Error(), maxError)), code)
}

// request contains what all calls of one command have in common.
type request struct {
	addr, name, method string
	named              bool
}

// parse returns the request in the arguments of the command, and the arguments of its method.
func parse(args []string, named bool) (request, []string, error) {
	r := request{named: named}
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

// encode returns the parameters of a call with arguments in JSON.
func (r request) encode(args []string) ([]byte, error) {
	texts := make([][]byte, len(args))
	for i, a := range args {
		texts[i] = []byte(a)
	}
	return r.params(texts)
}

func render(result []byte) (string, error) {
	reader := mpack.NewReader(result)
	text, err := jsonwire.AppendText(make([]byte, 0, 2*len(result)), &reader)
	if err != nil {
		return "", fmt.Errorf("the answer cannot be shown: %w", err)
	}
	return activity.VisibleJSON(string(text)), nil
}
