package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/integration/testkit/pagetest"
)

// docs/options.md has the help text of every command. The classifier's server and proxy stand for those of all engines.
func TestReferenceIsCurrent(t *testing.T) {
	var page strings.Builder
	page.WriteString("# Options\n\nThese are the help texts of all commands. The servers of all engines have the options of `jubaclassifier`, and " +
		"their proxies\nthose of `jubaclassifier_proxy`. `jubatus serve` also has those of its server.\n\n" +
		"Options may precede or follow arguments, and `--` ends them. The address of a server is `HOST:PORT`, its URL, `HOST` for port\n" +
		"9199, or `PORT` on this machine. Where a file or a model's name could stand instead, it needs a host and a port.\n\n" +
		"In the options of `jubatus`, hyphens and underscores are interchangeable: `--keep-order` is `--keep_order`. The original's programs,\n" +
		"such as `jubaclassifier`, take only the spelling that they list.\n")
	var describe func(path []string, commands []*cli.Command)
	describe = func(parent []string, commands []*cli.Command) {
		for _, c := range commands {
			if c.Hidden || (c.Category == categoryServers || c.Category == categoryProxies) && !strings.HasPrefix(c.Name, "jubaclassifier") {
				continue
			}
			path := append(slices.Clone(parent), c.Name)
			var help strings.Builder
			run(append(slices.Clone(path), "--help"), &help, &help)
			if !strings.Contains(help.String(), "--help") && !strings.Contains(help.String(), "USAGE") {
				t.Errorf("%s has no help text: %s", path, &help)
			}
			fmt.Fprintf(&page, "\n%s %s\n\n```text\n%s\n```\n", strings.Repeat("#", len(path)), strings.Join(path, " "), strings.TrimSpace(help.String()))
			describe(path, c.Subcommands)
		}
	}
	all := registerCommands(func(name string) string { return name }, io.Discard, io.Discard).commands
	for _, category := range []string{categoryGettingStarted, categoryClusters, categoryTools, categoryServers, categoryProxies, categoryOriginal} {
		describe([]string{"jubatus"}, slices.DeleteFunc(slices.Clone(all), func(c *cli.Command) bool { return c.Category != category }))
	}
	pagetest.Check(t, "../../docs/options.md", "the programs' help texts", page.String())
}
