package service

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/suggest"
)

// Closest returns the name of the public method of s that is most similar to name. The methods of Common count too.
func (s *Service) Closest(name string) string { return Nearest(name, s.publicNames()) }

// Suggest is like Closest, but returns "" unless name looks like a misspelling of a method's name. It never suggests a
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

// Nearest returns the element of names with the least edit distance to name. Of equally near ones, it returns the
// first.
func Nearest(name string, names []string) string {
	var best string
	least := -1
	for _, n := range names {
		if d := editDistance(name, n); least < 0 || d < least {
			best, least = n, d
		}
	}
	return best
}

// editDistance returns the edit distance between a and b. It only uses the
// first 64 bytes of a.
func editDistance(a, b string) int {
	a = a[:min(len(a), 64)]
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost = 1 + min(diagonal, row[j], row[j+1])
			}
			diagonal, row[j+1] = row[j+1], cost
		}
	}
	return row[len(b)]
}
