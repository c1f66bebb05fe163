package model

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
)

func TestCommandsNameTheConfigurationsDifference(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, l *ledgertest.Ledger) {
		s.update(l, 2)
		first := s.desired().config
		week := strings.Replace(first, "{", `{"label_timeout": 604800, `, 1)
		s.says("keeps what it has learned", "update", "main", "--config", s.file(week), "--yes")
		before := fmt.Sprint(s.lastVersion().Number)

		s.says("is back", "rollback", "main", "--to", before, "--yes", "--keep-config")
		s.says("is back", "rollback", "main", "--to", before, "--yes")
		s.warns(false, "earlier configuration")
		s.hasConfig(week)
		s.has(l, 2)

		s.refuses("contradict", "rollback", "main", "--to", before, "--yes", "--restore-config", "--keep-config")
		s.says("is back", "rollback", "main", "--to", before, "--yes", "--restore-config")
		s.warns(true, `earlier configuration, which differs in "label_timeout"`)
		s.hasConfig(first)

		other := `{"method": "perceptron", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`
		s.says(`"method"`, "update", "main", "--config", s.file(other), "--yes")
		s.refuses("nothing was changed", "rollback", "main", "--to", before, "--yes", "--keep-config")
		s.hasConfig(other)
		s.says("is back", "rollback", "main", "--to", before, "--yes")
		s.hasConfig(first)
	})
}

func TestUpdateChoosesTheEdition(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, _ *ledgertest.Ledger) {
		const open = `{"method": "adaptive"}`
		withEdition := func(n string) string { return strings.Replace(open, "{", `{"edition": `+n+`,`, 1) }

		s.says("loses what it has learned", "update", "main", "--config", s.file(open), "--yes")
		s.hasConfig(withEdition("3"))
		s.says("has this configuration already", "update", "main", "--config", s.file(open), "--yes")

		s.says("loses what it has learned", "update", "main", "--config", s.file(withEdition("1")), "--yes")
		s.says("keeps what it has learned", "update", "main", "--config", s.file(open), "--yes")
		s.hasConfig(open)
	})
}

func TestUpdateOfColumns(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, l *ledgertest.Ledger) {
		declaring := func(columns string) string {
			return `{"edition": 3, "method": "adaptive", "columns": {` + columns + `}}`
		}
		update := func(columns string) []string {
			return []string{"update", "main", "--yes", "--config", s.file(declaring(columns))}
		}
		s.says("loses what it has learned", update(``)...)
		s.update(l, 2)
		const key = `"x"` // the column of the updates

		s.refuses("has learned the column "+key, update(key+`: "category"`)...)
		s.hasConfig(declaring(``))
		s.says("keeps what it has learned", update(key+`: "ignored", "code": "category"`)...)
		s.warns(false, "keeps its own declarations")

		// The model keeps a declaration that the stored configuration has lost.
		s.says("keeps what it has learned", update(key+`: "ignored"`)...)
		s.warns(true, `keeps its own declarations of "code"`)
		s.refuses(`"code" with other declarations`, update(`"code": "number"`)...)
		s.has(l, 2)
	})
}

// warns demands that some command has printed a warning with a text, or that none has.
func (s *schedule) warns(want bool, part string) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()

	isWarning := func(line string) bool { return strings.Contains(line, "warning: ") && strings.Contains(line, part) }
	if slices.ContainsFunc(s.history, isWarning) != want {
		s.t.Errorf("a warning has %q: %t", part, !want)
	}
}
