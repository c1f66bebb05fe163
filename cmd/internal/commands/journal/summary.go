package journal

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
)

// summary describes a state directory.
type summary struct {
	Type        string       `json:"type"`
	Config      string       `json:"config"`
	Checkpoints []saved      `json:"checkpoints"` // the oldest first
	Records     recordsRange `json:"records"`
	Damage      []string     `json:"damage"`
}

// saved is a checkpoint.
type saved struct {
	Next  uint64    `json:"next"` // number of the first record that it does not contain
	Time  time.Time `json:"time"`
	Bytes int64     `json:"bytes"`
}

// recordsRange describes the records after the oldest checkpoint.
type recordsRange struct {
	Count      int       `json:"count"`
	First      uint64    `json:"first"` // 0 if there are no records, as is Last
	Last       uint64    `json:"last"`
	Begin      time.Time `json:"begin"`
	End        time.Time `json:"end"`
	Files      int       `json:"files"`
	Bytes      int64     `json:"bytes"`
	Incomplete int64     `json:"incomplete"` // bytes of a record at the end that is being written
}

// summarize checks everything and prints a summary. The error describes the damage.
func (s *state) summarize(out io.Writer, asJSON bool) error {
	x, err := s.check()
	text := x.String()
	if asJSON {
		var b bytes.Buffer
		e := json.NewEncoder(&b)
		e.SetEscapeHTML(false)
		e.SetIndent("", "  ")
		if err := e.Encode(x); err != nil {
			return err
		}
		text = activity.VisibleJSON(b.String())
	}
	if _, err := io.WriteString(out, text); err != nil {
		return fmt.Errorf("print the summary: %w", err)
	}
	return err
}

func (s *state) check() (*summary, error) {
	x := &summary{Type: s.last().Type, Config: s.last().Config, Damage: []string{}}
	damage := s.damaged
	for _, c := range s.checkpoints {
		if err := checkpoint.Check(s.dir, c.Next); err != nil {
			if _, deleted := checkpoint.Describe(s.dir, c.Next); errors.Is(deleted, fs.ErrNotExist) {
				continue // the server has deleted the checkpoint meanwhile
			}
			damage = append(damage, err)
		}
		x.Checkpoints = append(x.Checkpoints, saved{c.Next, time.Unix(c.Time, 0), c.Size})
	}
	records := &x.Records
	records.Files, records.Bytes = s.journal.Segments, s.journal.Size
	end, err := s.readAll(func(r *record) error {
		if records.Count == 0 {
			records.First, records.Begin = r.number, r.time
		}
		records.Count++
		records.Last, records.End = r.number, r.time
		return nil
	})
	records.Incomplete = end.Incomplete
	if err != nil {
		damage = append(damage, err)
	}
	for _, err := range damage {
		x.Damage = append(x.Damage, err.Error())
	}
	return x, errors.Join(damage...)
}

// maxConfig is the length of the part of the configuration that is printed.
const maxConfig = 100

func (x *summary) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "type:         %s\n", x.Type)
	fmt.Fprintf(&b, "config:       %s\n", activity.Visible(strings.Join(strings.Fields(x.Config), " "), maxConfig))
	for i, c := range x.Checkpoints {
		title := "checkpoints:"
		if i > 0 {
			title = ""
		}
		fmt.Fprintf(&b, "%-12s  before record %d, %s, %s\n", title, c.Next, c.Time.Format(time.DateTime), display.Size(c.Bytes))
	}
	r := &x.Records
	if r.Count == 0 {
		b.WriteString("records:      none after these checkpoints\n")
	} else {
		fmt.Fprintf(&b, "records:      %d to %d, %s to %s, %s\n", r.First, r.Last, r.Begin.Format(timeFormat), r.End.Format(timeFormat), display.Size(r.Bytes))
	}
	if r.Incomplete > 0 {
		b.WriteString("              The last one is incomplete: it is being written, or the server was killed meanwhile.\n")
	}
	if len(x.Damage) == 0 {
		b.WriteString("Everything is intact.\n")
	}
	return b.String()
}
