package learn

// checkHistory returns an error if --history names a column for which the model would not keep a history.
func (r *run) checkHistory() error {
	return r.known.CheckHistory(r.History, r.Undeclared || r.addr != "")
}

// hasHistory reports whether the model keeps the history of any ids.
func (r *run) hasHistory() bool { return len(r.History) > 0 || r.known.HasHistory() }
