package model

import (
	"bufio"
	"errors"
	"fmt"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
)

// confirm returns an error unless the user agrees to a loss. Without --yes, a script fails here, so a question
// that is added to an existing command must use confirmOnTerminal instead.
func (r *run) confirm(question string) error {
	if r.yes {
		return nil
	}
	if answer := r.ask(question + " [y/N]"); answer != "y" && answer != "yes" {
		return errors.New("nothing was changed; --yes answers the question")
	}
	return nil
}

// confirmOnTerminal is like confirm if the command is interactive. Otherwise, it only warns of the loss.
func (r *run) confirmOnTerminal(loss, question string) error {
	r.warn(loss)
	if !r.interactive() {
		return nil
	}
	return r.confirm(question)
}

// interactive reports whether a user is there to answer questions, and has not waived them.
func (r *run) interactive() bool { return !r.yes && progress.IsTerminal(r.cli.App.Reader) }

// ask returns the answer to a question in lower case. It is empty at the end of the input, or after a signal.
func (r *run) ask(question string) (answer string) {
	fmt.Fprint(r.cli.App.ErrWriter, question+" ")

	// A read cannot be interrupted, so after a signal this goroutine ends with the process.
	answers := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(r.cli.App.Reader).ReadString('\n')
		answers <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case answer = <-answers:
	case <-r.ctx.Done():
	}

	if !progress.IsTerminal(r.cli.App.Reader) {
		fmt.Fprintln(r.cli.App.ErrWriter)
	}
	return answer
}
