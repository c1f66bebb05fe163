// Package health implements "jubatus health", a probe for images without curl.
package health

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/coord"
)

// Command returns the command.
func Command() *cli.Command {
	return command.New(command.Spec{
		Name: "health", Usage: "exit with 0 if a process is ready, and otherwise print why not",
		UsageText: "jubatus health [OPTION...] [ADDR]",
		Description: "Without an address, it asks the gateway of \"jubatus up\" on this machine, or else localhost:9199.\n" +
			"Of several addresses, separated by commas, it asks all, and exits with 0 if at least one is ready.",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "live", Usage: "ask only whether the process answers; without an address, the agent"},
			&cli.DurationFlag{Name: "timeout", Value: 3 * time.Second, Usage: "how long to wait for the answer"},
		},
		Args: "[ADDR]",
		Run:  run,
	})
}

func run(c *cli.Context, args []string) error {
	path, state := "/readyz", "ready"
	if c.Bool("live") {
		path, state = "/healthz", "alive"
	}
	addrs, err := connect.Addresses(append(args, usual(coordination.MachineWith(""), c.Bool("live")))[0])
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.Context, c.Duration("timeout"))
	defer cancel()

	failures := make([]error, len(addrs))
	var probes sync.WaitGroup
	for i, addr := range addrs {
		probes.Go(func() {
			if err := probe(ctx, "http://"+addr+path); err != nil {
				failures[i] = fmt.Errorf("%s is not %s: %w", addr, state, err)
			}
		})
	}
	probes.Wait()

	// A client with these addresses works as long as one of them does.
	if !slices.Contains(failures, nil) {
		return errors.Join(failures...)
	}
	for i, addr := range addrs {
		if failures[i] != nil {
			command.Warn(c, failures[i].Error())
		} else if _, err := fmt.Fprintln(c.App.Writer, addr, "is", state); err != nil {
			return err
		}
	}
	return nil
}

// usual returns the default address. m may be nil.
func usual(m *coordination.Machine, live bool) string {
	switch {
	case m == nil:
		return "localhost:9199"
	case m.Gateway() > 0 && !live:
		return m.LocalGateway()
	case m.Advertised:
		return coord.Identity{Host: "localhost", Port: m.Port}.Addr()
	}
	return coord.Identity{Host: m.Address, Port: m.Port}.Addr()
}

// probe returns an error unless a health route answers with success. These routes need no TLS.
func probe(ctx context.Context, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusOK {
		return nil
	}
	var body struct{ Error struct{ Message string } }
	if json.NewDecoder(io.LimitReader(answer.Body, 64<<10)).Decode(&body) != nil || body.Error.Message == "" {
		return errors.New(answer.Status)
	}
	return errors.New(body.Error.Message)
}
