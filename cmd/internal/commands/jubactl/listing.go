package jubactl

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/jubactl/control"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/activity"
)

const maxLine = 1000

// print writes a listing as JSON or as text.
func (r *run) print(listing any, text func() string) error {
	var out string
	if *r.format == formatJSON {
		b, err := json.MarshalIndent(listing, "", "  ")
		if err != nil {
			return fmt.Errorf("print: %w", err)
		}
		out = activity.VisibleJSON(string(b)) + "\n"
	} else {
		out = text()
	}
	if _, err := fmt.Fprint(r.Stdout, out); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}

// statusText returns the blocks shown in the tutorial, and one with failures if
// there are any.
func statusText(s control.Status, colored bool) string {
	var b strings.Builder
	block := func(title string, lines []string) {
		if colored {
			title = "\033[34m" + title + "\033[0m"
		}
		b.WriteString(title + "\n")
		for _, line := range lines {
			b.WriteString(" " + activity.VisibleLines(line, maxLine) + "\n")
		}
	}
	block("active juba"+s.Type+"_proxy members:", s.Proxies)
	block("active jubavisor members:", s.Visors)
	block("active "+s.Name+" members:", s.Servers)
	if len(s.Failed) > 0 {
		var lines []string
		for _, f := range s.Failed {
			lines = append(lines, fmt.Sprintf("%s (by %s: %s)", f.Server, f.Visor, f.Error))
			if f.Output != "" {
				lines = append(lines, "  "+strings.ReplaceAll(f.Output, "\n", "\n   "))
			}
		}
		block("failed "+s.Name+" members:", lines)
	}
	return b.String()
}

// table returns rows with aligned columns.
func table(rows [][]string) string {
	var b strings.Builder
	_ = display.Table(&b, rows) // a Builder never fails
	return b.String()
}

func listText(all []control.Count) string {
	rows := [][]string{{"TYPE", "NAME", "NODES", "ACTIVES", "PROXIES"}}
	for _, c := range all {
		rows = append(rows, []string{c.Type, c.Name, strconv.Itoa(c.Nodes), strconv.Itoa(c.Actives), strconv.Itoa(c.Proxies)})
	}
	return table(rows)
}

// slot describes a member of the ensemble.
type slot struct {
	Slot    string            `json:"slot"`
	Host    *ensemble.Process `json:"host"` // null if no process hosts the member, or if the process runs another etcd
	Leader  bool              `json:"leader"`
	Learner bool              `json:"learner,omitempty"`
	Version string            `json:"version"`
	Size    int64             `json:"db_size"`
	InUse   int64             `json:"db_size_in_use"`
	Error   string            `json:"error,omitempty"`
}

// slotsOf describes all members, and reports whether all of them have
// answered.
func slotsOf(reports []ensemble.Report) (all []slot, complete bool) {
	complete = true
	for _, r := range reports {
		s := slot{Slot: r.Slot.String(), Leader: r.Leader, Learner: r.Learner, Version: r.Version, Size: r.Size, InUse: r.InUse}
		if r.Host.PID != 0 {
			s.Host = &r.Host
		}
		if r.Err != nil {
			s.Error = r.Err.Error()
			complete = false
		}
		all = append(all, s)
	}
	return all, complete
}

func membersText(all []slot) string {
	rows := [][]string{{"SLOT", "HOST", "LEADER", "VERSION", "DB SIZE"}}
	var errs []string
	for _, s := range all {
		if s.Error != "" {
			rows = append(rows, []string{s.Slot, "no answer", "-", "-", "-"})
			errs = append(errs, activity.Visible(s.Error, maxLine)+"\n")
			continue
		}
		host, leader := "another etcd", "no"
		if s.Host != nil {
			host = fmt.Sprintf("%s (pid %d) since %s", s.Host.Program, s.Host.PID, s.Host.Since.Local().Format(time.DateTime))
		}
		switch {
		case s.Leader:
			leader = "yes"
		case s.Learner:
			leader = "learner"
		}
		rows = append(rows, []string{s.Slot, host, leader, s.Version, display.Size(s.Size)})
	}
	return table(rows) + strings.Join(errs, "")
}
