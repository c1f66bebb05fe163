package main

import (
	"io"
	"os"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/jubaconv"
)

func runJubaconv(args []string, stdout, stderr io.Writer) int {
	o := option.New("jubaconv")
	input := o.String("input-format", 'i', "input format (json/datum)", "json", "json", "datum")
	output := o.String("output-format", 'o', "output format (json/datum/fv)", "fv", "json", "datum", "fv")
	config := o.String("conf", 'c', "converter config file", "")
	if err := o.Parse(args); err != nil {
		return o.Explain(stderr, err)
	}
	o.WarnOfIgnored(stderr)
	return jubaconv.Run(jubaconv.Options{Input: *input, Output: *output, Config: *config}, os.Stdin, stdout, stderr)
}
