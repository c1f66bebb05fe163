package learn

import "fmt"

// checkNGrams returns an error if --ngrams is given, but the model would not have any.
func (r *run) checkNGrams() error {
	if !r.NGrams {
		return nil
	}
	return r.known.CheckNGrams(r.Undeclared || r.addr != "")
}

// suggestNGrams mentions --ngrams if this run could have used it, and it is likely to help.
func (r *run) suggestNGrams() {
	if r.NGrams || r.Undeclared || !r.known.Guessing {
		return
	}
	if advice := r.Rows.NGramsAdvice(); advice != "" {
		fmt.Fprintf(r.out, "\n%s\n", advice)
	}
}
