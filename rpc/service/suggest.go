package service

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/suggest"
)

// Suggest returns the method of which name is probably a misspelling, or "". It never suggests a
// method that deletes or replaces data.
func (s *Service) Suggest(name string) string { return suggest.Action(name, s.publicNames()) }

func (s *Service) publicNames() (names []string) {
	for _, m := range slices.Concat(s.Methods, commonMethods) {
		if m.Role != Node {
			names = append(names, m.Name)
		}
	}
	return names
}
