package wanted

import (
	"maps"
	"slices"
	"strings"
	"unicode"
)

// A name belongs to a current model and perhaps a challenger. Servers cannot change the name of their cluster, so
// the clusters NAME and NAME@2 take these roles in turns. The record's keys are the clusters, while users and
// backups call the models NAME and NAME@challenger. Names of new models have no @.

const (
	second = "@2"
	// ChallengerSuffix follows a model's name in that of its challenger.
	ChallengerSuffix = "@challenger"
)

// NameRule describes the names that ValidName accepts.
const NameRule = "a name has up to 63 letters, digits, points, hyphens and underscores, and begins with a letter or digit"

// ValidName reports whether a new model can have a name, which then needs no quoting in paths and commands.
func ValidName(name string) bool {
	plain := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	special := func(r rune) bool { return !plain(r) && !strings.ContainsRune("_.-", r) }
	return strings.IndexFunc(name, plain) == 0 && !strings.ContainsFunc(name, special) && len(name) <= 63
}

// Base returns the name by which clients call the current model, given that of a wanted cluster or of a challenger.
func Base(name string) string {
	return strings.TrimSuffix(strings.TrimSuffix(name, second), ChallengerSuffix)
}

// Clusters returns the two clusters that a name can have.
func Clusters(name string) [2]string { return [2]string{Base(name), Base(name) + second} }

// Rival returns the other cluster of a cluster's name.
func Rival(cluster string) string {
	if cluster == Base(cluster) {
		return cluster + second
	}
	return Base(cluster)
}

// Name returns what users call the model of a cluster.
func (r Record) Name(typ, cluster string) string {
	switch {
	case !r.Has(typ, cluster):
		return cluster
	case r.Models[cluster].Challenger:
		return Base(cluster) + ChallengerSuffix
	}
	return Base(cluster)
}

// Find returns the cluster of the wanted model that users call by a name.
func (r Record) Find(name string) (cluster string, ok bool) {
	for _, cluster := range Clusters(name) {
		if m, ok := r.Models[cluster]; ok && r.Name(m.Type, cluster) == name {
			return cluster, true
		}
	}
	return "", false
}

// Cluster reverses Name.
func (r Record) Cluster(typ, name string) string {
	if cluster, ok := r.Find(name); ok && r.Has(typ, cluster) {
		return cluster
	}
	return name
}

// Pair says where proxies send the calls for a name.
type Pair struct {
	Type       string `json:"type"`
	Name       string `json:"name"`
	Current    string `json:"current"`              // the cluster that answers
	Challenger string `json:"challenger,omitempty"` // the other cluster, if there is one
	// Trial is set while the challenger gets copies of updates. It identifies the two models, whatever their roles.
	Trial string `json:"trial,omitempty"`
}

// Pairs returns those of the names that have a challenger, or a cluster with another name.
func (r Record) Pairs() (all []Pair) {
	for _, cluster := range slices.Sorted(maps.Keys(r.Models)) {
		if p, ok := r.Pair(cluster); ok && p.Current == cluster && (p.Challenger != "" || p.Name != cluster) {
			all = append(all, p)
		}
	}
	return all
}

// Pair returns that of a name, which is false if it has no current model.
func (r Record) Pair(name string) (Pair, bool) {
	current, ok := r.Find(Base(name))
	other, _ := r.Find(Base(name) + ChallengerSuffix)
	p := Pair{Type: r.Models[current].Type, Name: Base(name), Current: current, Challenger: other}
	if m := r.Models[other]; m.Receives && !m.Deleted {
		p.Trial = min(m.ID, r.Models[current].ID) + max(m.ID, r.Models[current].ID)
	}
	return p, ok
}

// Promote exchanges the roles of a challenger and its current model. The versions stay with the name.
func (r Record) Promote(challenger string) {
	next, earlier := r.Models[challenger], r.Models[Rival(challenger)]
	next.Challenger, next.Receives, next.Versions = false, false, earlier.Versions
	earlier.Challenger, earlier.Receives, earlier.Versions = true, true, Versions{}
	r.Models[challenger], r.Models[Rival(challenger)] = next, earlier
}
