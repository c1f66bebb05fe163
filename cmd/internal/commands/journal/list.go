package journal

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/term"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// lister prints records, one in a line.
type lister struct {
	out         io.Writer
	json        bool
	service     *service.Service
	from, until point
	method      string // only this method is listed; empty lists all
}

// defaultWidth is the length of lines if the output is not a terminal.
const defaultWidth = 160

func (l *lister) list(s *state) error {
	width := defaultWidth
	if f, ok := l.out.(*os.File); ok {
		if w, _, err := term.GetSize(int(f.Fd())); err == nil && w > 0 {
			width = w
		}
	}
	out := bufio.NewWriter(l.out)
	show := func(r *record) error {
		switch {
		case !l.from.zero() && !l.from.reached(r), l.method != "" && r.Method != l.method:
			return nil
		case r.Method == "": // the end of a call that was recorded in parts
			return nil
		case (durable.IsMix(r.Method) || r.Method == positions.Set.Name) && l.method == "": // these records are not calls of clients
			return nil
		}
		if l.json {
			return l.writeJSON(out, r)
		}
		line := fmt.Sprintf("%8d  %s  %s  ", r.number, r.time.Format(timeFormat), activity.Visible(r.Method, width))
		_, err := fmt.Fprintln(out, line+activity.Visible(string(l.arguments(r)), max(width-len(line)-1, 0)))
		return err
	}
	_, err := s.readAll(func(r *record) error {
		if l.until.reached(r) {
			return errDone
		}
		err := show(r)
		for _, call := range durable.Carried(r.Change) {
			err = cmp.Or(err, show(&record{number: r.number, time: r.time, Change: call}))
		}
		return err
	})
	if failed := out.Flush(); failed != nil {
		return fmt.Errorf("print records: %w", failed)
	}
	return err
}

func (l *lister) writeJSON(out io.Writer, r *record) error {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	err := e.Encode(struct {
		Number    uint64          `json:"number"`
		Time      time.Time       `json:"time"`
		Method    string          `json:"method"`
		Arguments json.RawMessage `json:"arguments"`
	}{r.number, r.time, r.Method, fmt.Appendf(nil, "[%s]", l.arguments(r))})
	if err == nil {
		_, err = io.WriteString(out, activity.VisibleJSON(text.String()))
	}
	return err
}

// arguments returns the arguments of a call as JSON, separated by commas. "jubatus call"
// accepts each of them.
func (l *lister) arguments(r *record) []byte {
	var types []service.Field
	if m, ok := l.service.Method(r.Method); ok {
		types = m.Args
	}
	var b []byte
	args := mpack.NewReader(r.Args)
	for i := range r.N {
		if i > 0 {
			b = append(b, ',')
		}
		start, before := args, len(b)
		if err := args.Skip(); err != nil {
			return append(b, `"the rest is not valid"`...)
		}
		if i < len(types) {
			var err error
			if b, err = jsonwire.AppendResult(b, types[i].Type, r.Args[start.Pos():args.Pos()]); err == nil {
				continue
			}
		}
		b, _ = jsonwire.AppendText(b[:before], &start) //nolint:errcheck // Skip has checked it
	}
	return b
}
