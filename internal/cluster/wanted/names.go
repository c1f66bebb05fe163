package wanted

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cluster/snapshot"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
)

// A name belongs to a current model and perhaps a challenger. Servers cannot change the name of their cluster, so
// the clusters NAME and NAME@2 take these roles in turns. The record's keys are the clusters, while users and
// backups call the models NAME and NAME@challenger. Names of new models have no @.

const (
	secondClusterSuffix = "@2"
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
	return strings.TrimSuffix(strings.TrimSuffix(name, secondClusterSuffix), ChallengerSuffix)
}

// Clusters returns the two clusters that a name can have.
func Clusters(name string) [2]string { return [2]string{Base(name), Base(name) + secondClusterSuffix} }

// Side returns the index of a cluster in Clusters.
func Side(cluster string) int {
	if strings.HasSuffix(cluster, secondClusterSuffix) {
		return 1
	}
	return 0
}

// TalliesPath returns the node under which proxies record what they have counted in the trial of a name's challenger.
func TalliesPath(name string) string { return coord.Root + "/trials/" + Base(name) }

// Rival returns the other cluster of a cluster's name.
func Rival(cluster string) string {
	if cluster == Base(cluster) {
		return cluster + secondClusterSuffix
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
	next.Challenger, earlier.Challenger = false, true
	next.Receives, earlier.Receives = false, true
	next.Trial = Trial{}
	next.Versions, earlier.Versions = earlier.Versions, Versions{}
	next.Lineage, earlier.Lineage = earlier.Lineage, nil
	r.Models[challenger], r.Models[Rival(challenger)] = next, earlier
}

// NotePromotion records when a cluster was promoted, and the trial with which the earlier model continues.
func (r Record) NotePromotion(promoted string, t Trial, now time.Time) {
	next, earlier := r.Models[promoted], r.Models[Rival(promoted)]
	earlier.Trial = t
	if next.Versions.ID != "" {
		next.Lineage = next.Lineage.With(versions.Replacement{Time: now, Cause: versions.Promote, Model: next.ID, Epoch: t.Epochs[Side(promoted)]})
	}
	r.Models[promoted], r.Models[Rival(promoted)] = next, earlier
}

// FamilyID identifies the name of a model from its creation to its deletion, through all promotions.
func (m Model) FamilyID() string { return cmp.Or(m.Family, m.ID) }

// fillInFamilies gives each cluster NAME@2 without a family that of the cluster NAME.
func (r Record) fillInFamilies() {
	for cluster, m := range r.Models {
		if first, ok := r.Models[Base(cluster)]; ok && Side(cluster) == 1 && m.Family == "" {
			m.Family = first.FamilyID()
			r.Models[cluster] = m
		}
	}
}

// Names translates between clusters and the names by which users know their models. It is the result of Record.Pairs.
type Names []Pair

// Model returns the name of a cluster's model.
func (n Names) Model(typ, cluster string) string {
	for _, p := range n {
		switch {
		case p.Type == typ && p.Current == cluster:
			return p.Name
		case p.Type == typ && p.Challenger == cluster && cluster != "":
			return p.Name + ChallengerSuffix
		}
	}
	return cluster
}

// Cluster reverses Model.
func (n Names) Cluster(typ, name string) string {
	for _, p := range n {
		switch {
		case p.Type == typ && p.Name == name:
			return p.Current
		case p.Type == typ && p.Challenger != "" && p.Name+ChallengerSuffix == name:
			return p.Challenger
		}
	}
	return name
}

// Challenges reports whether a cluster is a challenger.
func (n Names) Challenges(typ, cluster string) bool {
	return slices.ContainsFunc(n, func(p Pair) bool { return p.Type == typ && p.Challenger == cluster })
}

// Resolve returns the cluster that a type and a name mean now.
func Resolve(ctx context.Context, c coord.Coordinator, typ, name string) (cluster string, err error) {
	names, err := ReadNames(ctx, c)
	return names.Cluster(typ, name), err
}

// ReadNames returns those in the coordination service. A record that is damaged or has a later format has none, so
// that it does not keep tools from repairing the cluster.
func ReadNames(ctx context.Context, c coord.Coordinator) (Names, error) {
	node, err := readNode(ctx, c)
	if err != nil {
		return nil, err
	}
	record, _ := Parse(node.Data)
	return record.Pairs(), nil
}

// Processes is like coord.Processes, with the names of models instead of clusters.
func Processes(ctx context.Context, c coord.Coordinator) ([]activity.Process, error) {
	names, err := ReadNames(ctx, c)
	if err != nil {
		return nil, err
	}
	tree, err := snapshot.Take(ctx, c, nil, []string{coord.Actors, coord.Proxies, coord.Supervisors})
	if err != nil {
		return nil, err
	}

	all, err := coord.Processes(ctx, tree)
	for i, p := range all {
		all[i].Name = names.Model(p.Type, p.Name)
	}
	return all, err
}

// Configured returns the clusters that have a configuration, sorted by type and name. Unlike coord.ListConfigs, it does
// not transfer the configurations.
func Configured(ctx context.Context, c coord.Coordinator) (all []activity.Cluster, err error) {
	tree, err := snapshot.Take(ctx, c, nil, []string{coord.Configs})
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", coord.Configs, err)
	}
	types, err := tree.Children(ctx, coord.Configs)
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", coord.Configs, err)
	}

	for _, typ := range types {
		names, err := tree.Children(ctx, coord.ConfigTypePath(typ))
		if err != nil {
			return nil, fmt.Errorf("listing %s: %w", coord.ConfigTypePath(typ), err)
		}
		for _, name := range names {
			all = append(all, activity.Cluster{Type: typ, Name: name})
		}
	}
	return all, nil
}
