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
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// Up to two models share a name: the current model, which answers clients, and a challenger, which is a candidate to
// replace it. One of them runs in the cluster NAME and the other in the cluster NAME@2. Either cluster can have either
// role: servers cannot change the name of their cluster, so promoting the challenger only swaps the roles. The keys of
// Record.Models are these cluster names, while users and backups call the current model NAME and the challenger
// NAME@challenger. The name of a new model cannot contain @.

const (
	// alternateClusterSuffix turns NAME into NAME@2, the other of the two clusters in which the models called NAME can
	// run.
	alternateClusterSuffix = "@2"
)

// NameRule describes the names that ValidName accepts.
const NameRule = "a name has up to 63 letters, digits, points, hyphens and underscores, and begins with a letter or digit"

// ValidName reports whether name is allowed for a new model. Such a name needs no quoting in paths and commands.
func ValidName(name string) bool {
	plain := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	special := func(r rune) bool { return !plain(r) && !strings.ContainsRune("_.-", r) }
	return strings.IndexFunc(name, plain) == 0 && !strings.ContainsFunc(name, special) && len(name) <= 63
}

// Base strips the suffix @2 or @challenger from name. The result is the name by which clients call the current model.
func Base(name string) string {
	return strings.TrimSuffix(strings.TrimSuffix(name, alternateClusterSuffix), activity.ChallengerSuffix)
}

// Clusters returns the two cluster names that belong to name: NAME and NAME@2.
func Clusters(name string) [2]string {
	return [2]string{Base(name), Base(name) + alternateClusterSuffix}
}

// Side returns 0 for the cluster NAME and 1 for the cluster NAME@2, which is its index in the result of Clusters.
func Side(cluster string) int {
	if strings.HasSuffix(cluster, alternateClusterSuffix) {
		return 1
	}
	return 0
}

// TalliesPath returns the node under which proxies store the scores that compare the model name with its challenger.
func TalliesPath(name string) string { return coord.Root + "/trials/" + Base(name) }

// Rival returns NAME@2 for the cluster NAME, and NAME for the cluster NAME@2.
func Rival(cluster string) string {
	if cluster == Base(cluster) {
		return cluster + alternateClusterSuffix
	}
	return Base(cluster)
}

// Name returns the name by which users know the model in cluster: NAME or NAME@challenger. A cluster that is not in
// r.Models keeps its own name.
func (r Record) Name(typ, cluster string) string {
	switch {
	case !r.Has(typ, cluster):
		return cluster
	case r.Models[cluster].Challenger:
		return Base(cluster) + activity.ChallengerSuffix
	}
	return Base(cluster)
}

// Find returns the key in r.Models, which is a cluster's name, of the model that users know as name.
func (r Record) Find(name string) (cluster string, ok bool) {
	for _, cluster := range Clusters(name) {
		if m, ok := r.Models[cluster]; ok && r.Name(m.Type, cluster) == name {
			return cluster, true
		}
	}
	return "", false
}

// Cluster returns the cluster of the model that users know as name, and so is the inverse of Name. It returns name
// itself if r has no model of type typ with that name.
func (r Record) Cluster(typ, name string) string {
	if cluster, ok := r.Find(name); ok && r.Has(typ, cluster) {
		return cluster
	}
	return name
}

// Pair tells proxies which clusters get the calls for a model's name.
type Pair struct {
	Type string `json:"type"`
	Name string `json:"name"`

	// Current is the cluster that answers clients.
	Current string `json:"current"`

	// Challenger is the challenger's cluster, or empty if there is none.
	Challenger string `json:"challenger,omitempty"`
	// Trial identifies the comparison of the two models, and is set while the challenger gets copies of updates. It
	// stays the same when a promotion swaps their roles.
	Trial string `json:"trial,omitempty"`
}

// Pairs returns the Pair of each model that needs one, because it has a challenger or runs in the cluster NAME@2.
func (r Record) Pairs() (all []Pair) {
	for _, cluster := range slices.Sorted(maps.Keys(r.Models)) {
		if p, ok := r.Pair(cluster); ok && p.Current == cluster && (p.Challenger != "" || p.Name != cluster) {
			all = append(all, p)
		}
	}
	return all
}

// Pair returns the Pair of the model name. It returns false if that name has no current model.
func (r Record) Pair(name string) (Pair, bool) {
	current, ok := r.Find(Base(name))
	other, _ := r.Find(Base(name) + activity.ChallengerSuffix)
	p := Pair{Type: r.Models[current].Type, Name: Base(name), Current: current, Challenger: other}
	if m := r.Models[other]; m.Receives && !m.Deleted {
		p.Trial = min(m.ID, r.Models[current].ID) + max(m.ID, r.Models[current].ID)
	}
	return p, ok
}

// Promote exchanges the roles of a challenger and its current model. The history of archived versions passes to the
// promoted model.
func (r Record) Promote(challenger string) {
	next, earlier := r.Models[challenger], r.Models[Rival(challenger)]
	next.Challenger, earlier.Challenger = false, true
	next.Receives, earlier.Receives = false, true
	next.Trial = Trial{}
	next.Versions, earlier.Versions = earlier.Versions, Versions{}
	next.Lineage, earlier.Lineage = earlier.Lineage, nil
	r.Models[challenger], r.Models[Rival(challenger)] = next, earlier
}

// NotePromotion adds a promotion to the promoted model's list of replacements (Model.Lineage). The argument promoted is
// the name of that model's cluster. It also sets the Trial of the demoted model, which is now the challenger, to t.
func (r Record) NotePromotion(promoted string, t Trial, now time.Time) {
	next, earlier := r.Models[promoted], r.Models[Rival(promoted)]
	earlier.Trial = t
	if next.Versions.ID != "" {
		next.Lineage = next.Lineage.With(activity.Replacement{Time: now, Cause: versions.Promote, Model: next.ID, Epoch: t.Epochs[Side(promoted)]})
	}
	r.Models[promoted], r.Models[Rival(promoted)] = next, earlier
}

// FamilyID returns an id that all models under one name share, from "model create" until the name is deleted. Promoting
// a challenger does not change it.
func (m Model) FamilyID() string { return cmp.Or(m.Family, m.ID) }

// setMissingFamilyIDs sets Model.Family where release 1.4.0 has left it empty: a model in the cluster NAME@2 gets the
// FamilyID of the model in the cluster NAME.
func (r Record) setMissingFamilyIDs() {
	for cluster, m := range r.Models {
		if first, ok := r.Models[Base(cluster)]; ok && Side(cluster) == 1 && m.Family == "" {
			m.Family = first.FamilyID()
			r.Models[cluster] = m
		}
	}
}

// Names translates between clusters and the names by which users know their models. It is the result of Record.Pairs.
type Names []Pair

// Model returns the name by which users know the model in cluster.
func (n Names) Model(typ, cluster string) string {
	for _, p := range n {
		switch {
		case p.Type == typ && p.Current == cluster:
			return p.Name
		case p.Type == typ && p.Challenger == cluster && cluster != "":
			return p.Name + activity.ChallengerSuffix
		}
	}
	return cluster
}

// Cluster returns the cluster of the model that users know as name, and so is the inverse of Model.
func (n Names) Cluster(typ, name string) string {
	for _, p := range n {
		switch {
		case p.Type == typ && p.Name == name:
			return p.Current
		case p.Type == typ && p.Challenger != "" && p.Name+activity.ChallengerSuffix == name:
			return p.Challenger
		}
	}
	return name
}

// Challenges reports whether cluster currently runs a challenger.
func (n Names) Challenges(typ, cluster string) bool {
	return slices.ContainsFunc(n, func(p Pair) bool { return p.Type == typ && p.Challenger == cluster })
}

// Resolve returns the cluster that currently runs the model that users know as name.
func Resolve(ctx context.Context, c coord.Coordinator, typ, name string) (cluster string, err error) {
	names, err := ReadNames(ctx, c)
	return names.Cluster(typ, name), err
}

// ReadNames reads the mapping between clusters and model names from the coordination service. If the stored Record is
// damaged or has a later format, the mapping is empty rather than an error, so that tools can still repair the cluster.
func ReadNames(ctx context.Context, c coord.Coordinator) (Names, error) {
	node, err := readRecordNode(ctx, c)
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
	tree, err := coord.Snapshot(ctx, c, nil, []string{coord.Models, coord.Proxies, coord.Supervisors})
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
	tree, err := coord.Snapshot(ctx, c, nil, []string{coord.Configs})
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
