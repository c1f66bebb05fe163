package examples

import (
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

// This file applies --ignore, --text and --number. A name covers all values below it, as user does user/age and tags[0].

// Covers reports whether a name is that of a column, or of an object or an array with columns.
func Covers(t *table.Table, name string) bool {
	_, err := Find(t, name)
	return err == nil || hasBelow(t, name)
}

func hasBelow(t *table.Table, name string) bool {
	return slices.ContainsFunc(t.Names(), func(column string) bool {
		return slices.Contains(slices.Collect(cell.Parents(column)), name)
	})
}

// chosenUses returns for each column the use that the user has chosen, or "".
func (s *schema) chosenUses(t *table.Table, want Choices) ([]string, error) {
	uses := make([]string, len(t.Names()))
	s.nested = map[string]string{}
	for use, columns := range map[string][]string{asText: slices.Concat(want.Text, want.History), AsNumber: want.Numbers, leftOut: want.Ignore} {
		for _, name := range columns {
			if err := s.choose(t, name, use, uses); err != nil {
				return nil, err
			}
		}
	}
	if err := s.findWeight(t, want.Weight, uses); err != nil {
		return nil, err
	}
	for i, name := range t.Names() {
		if uses[i] == "" && i != s.Label {
			uses[i] = s.inheritedUse(name)
		}
	}
	if t.Format().Sparse() && s.Label == noLabel {
		uses[0] = leftOut
	}
	return uses, nil
}

// choose sets the use of a name. In a flat table, the column km does not cover the column km/h.
func (s *schema) choose(t *table.Table, name, use string, uses []string) error {
	_, exact := s.byName[name]
	flat := t.Separator() != 0 || t.Format().Sparse()
	if !exact && hasBelow(t, name) || exact && !flat {
		if other := s.nested[name]; other != "" && other != use {
			return fmt.Errorf("the column %q cannot be used in two ways", name)
		}
		s.nested[name] = use
		if !exact {
			return nil
		}
	}
	i, err := s.find(t, name)
	if err != nil {
		return err
	}
	if i == s.Label && use != asText || uses[i] != "" && uses[i] != use {
		return fmt.Errorf("the column %q cannot be used in two ways", name)
	}
	uses[i] = use
	return nil
}

// inheritedUse returns the use of the innermost object or array around a column that has one, or "".
func (s *schema) inheritedUse(column string) string {
	if len(s.nested) > 0 {
		for parent := range cell.Parents(column) {
			if use := s.nested[parent]; use != "" {
				return use
			}
		}
	}
	return ""
}

// declareIgnoredObjects declares the objects and arrays that are left out, so that a model also ignores their later members.
// listed has the keys that are declared already.
func (s *schema) declareIgnoredObjects(listed map[string]bool) {
	for _, name := range slices.Sorted(maps.Keys(s.nested)) {
		if s.nested[name] == leftOut && !listed[name] {
			s.declarations = append(s.declarations, declared.Column{Key: name, Kind: cell.Ignored})
		}
	}
}

// NewlyIgnored returns the keys that the user has left out, and that the model that k describes does not declare
// as ignored. They include the members of objects that only the model has.
func (s *schema) NewlyIgnored(k *Knowledge) (keys []string) {
	for _, d := range s.declarations {
		if d.Kind != cell.Ignored || d.Guessed || d.Target {
			continue
		}
		if i, ok := s.byName[d.Key]; ok { // the model may spell it differently
			d.Key = s.Columns[i].Name
		}
		keys = append(keys, d.Key)
	}
	for _, c := range k.Columns {
		_, inFile := s.byName[c.Key]
		if !inFile && s.inheritedUse(c.Key) == leftOut {
			keys = append(keys, c.Key)
		}
	}

	for _, d := range k.declared {
		if d.Kind == cell.Ignored && !d.Guessed {
			keys = slices.DeleteFunc(keys, func(key string) bool { return key == d.Key })
		}
	}
	return keys
}
