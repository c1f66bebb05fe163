// Command generate writes the table of outcomes for the Python client and for the documentation.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// The output files, relative to the folder of package outcome.
const (
	pythonFile = "../python/jubatus/common/_outcomes.py"
	pageFile   = "../../docs/errors.md"
)

func main() {
	err := errors.Join(os.WriteFile(pythonFile, python(), 0o644), os.WriteFile(pageFile, page(), 0o644))
	if err != nil {
		log.Fatal(err)
	}
}

const pythonHead = `# Code generated from the table of outcomes by go generate. DO NOT EDIT.
"""The texts by which the errors of servers and proxies are recognized."""

QUOTE = %q
PARTIAL = %q
FORWARDED = %q

# The first pattern that matches an error decides. After "timeout" and "lost", the call may have been executed.
# After "unavailable", it was not, and another gateway may succeed. An "echo" ends with a user's text.
KINDS = (
`

func python() []byte {
	b := fmt.Appendf(nil, pythonHead, outcome.ProxyPrefix+`"`, outcome.Partial, outcome.Forwarded)
	kinds := outcome.Kinds()
	slices.SortStableFunc(kinds, func(a, b *outcome.Kind) int { return len(b.Error()) - len(a.Error()) })
	for _, k := range kinds {
		if pythonNeeds(k) {
			b = fmt.Appendf(b, "    (%q, %s),\n", pythonName(k), pythonString(k.Pattern()))
		}
	}
	return append(b, ")\n"...)
}

// pythonNeeds reports whether Python would misjudge the errors of a kind without its pattern.
func pythonNeeds(k *outcome.Kind) bool {
	return k.Pattern() != "" && slices.ContainsFunc(outcome.Kinds(), func(general *outcome.Kind) bool {
		return k.Is(general) && pythonName(general) != "refused"
	})
}

// pythonString returns a literal, in several lines if flake8 demands that.
func pythonString(text string) string {
	var parts []string
	for part := range slices.Chunk([]rune(text), 90) {
		parts = append(parts, strconv.Quote(string(part)))
	}
	return strings.Join(parts, "\n     ")
}

func pythonName(k *outcome.Kind) string {
	switch {
	case k == outcome.Timeout:
		return "timeout"
	case k.Effect == outcome.UnknownEffect:
		return "lost"
	case k.Transient():
		return "unavailable"
	case k.Echoes():
		return "echo"
	}
	return "refused"
}

const pageHead = `# Errors

<!-- Generated from rpc/outcome/table.go by go generate. DO NOT EDIT. -->

The beginning of an error's text determines its kind; the longest match counts. A [proxy](protocol.md#proxies) quotes the errors of its
servers, which keep their kinds. The exit codes are those of [call](options.md#jubatus-call) and [bench](options.md#jubatus-bench).
[HTTP](http.md#errors) has further errors for malformed requests.

| error | executed | retry | HTTP | exit code |
|---|---|---|---|---|
`

var (
	effects = map[outcome.Effect]string{
		outcome.NoEffect:      "no",
		outcome.PartialEffect: "up to the error",
		outcome.UnknownEffect: "perhaps",
	}
	retries = map[outcome.Retry]string{
		outcome.Never:         "no",
		outcome.WithOtherData: "with other or fewer data",
		outcome.AfterChange:   "after removing the cause",
		outcome.Later:         "later",
		outcome.Elsewhere:     "later, or on another server, as proxies do",
		outcome.Soon:          "after a pause",
	}
	ellipses = strings.NewReplacer("%s", "…", "%d", "…", "%q", "…")
)

// page returns a table with a row for each class.
func page() []byte {
	var classes []outcome.Class
	texts := map[outcome.Class][]string{}
	for _, k := range outcome.Kinds() {
		if redundant(k) {
			continue
		}
		if texts[k.Class] == nil {
			classes = append(classes, k.Class)
		}
		text := k.Error()
		if k.Pattern() != "" {
			text = "`" + ellipses.Replace(text) + "`"
		}
		texts[k.Class] = append(texts[k.Class], text)
	}
	b := []byte(pageHead)
	for _, c := range classes {
		retry := retries[c.Retry]
		if c.Transient() && !c.Retryable(false) {
			retry = "only queries, " + retry
		}
		b = fmt.Appendf(b, "| %s | %s | %s | %d `%s` | %d |\n", strings.Join(texts[c], "; "), effects[c.Effect], retry, c.Status, c.Code, c.Exit)
	}
	return b
}

// redundant reports whether a more general kind has the same class.
func redundant(k *outcome.Kind) bool {
	return slices.ContainsFunc(outcome.Kinds(), func(general *outcome.Kind) bool {
		return general != k && general.Class == k.Class && (k.Is(general) || general == outcome.Failed)
	})
}
