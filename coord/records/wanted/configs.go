package wanted

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// This file keeps the record small enough for one request to etcd.
//
// The record contains the configurations of all changes that are under way. If they do not fit, each moves to a node
// of its own, and the record has the path of that node instead. Such a reference stays until the change is complete.
//
// A configuration's node is named VERSION-SHA256, where VERSION is the version of the record's node that the writer is
// about to replace. Once the record is past that version, no writer can add a reference to the configuration's node. If
// the record does not refer to that node then, it can be deleted.

const (
	// configsPath is the parent of the nodes that store configurations which do not fit into the Record. Each is named
	// VERSION-SHA256, after the version of the Record's node that its writer replaces, and the checksum of its text.
	configsPath = coord.Root + "/model_configs"

	// maxRecordBytes is etcd's limit of 1.5 MiB for a request, less the rest of the transaction that writes the record.
	maxRecordBytes = 3<<19 - 256
)

// errTooLarge is the error for a change that was not sent, because it cannot be stored.
var errTooLarge = errors.New("too large for the coordination service")

// isConfigReference reports whether config, the value of a field such as Model.NextConfig, is the path of a node that
// stores the configuration, rather than the configuration's text.
func isConfigReference(config string) bool { return strings.HasPrefix(config, configsPath+"/") }

func checksum(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

// SameConfig reports whether recorded, the value of a field such as Model.NextConfig, equals text or is the path of a
// node with that text.
func SameConfig(recorded, text string) bool {
	if isConfigReference(recorded) {
		return strings.HasSuffix(recorded, "-"+checksum(text))
	}
	return recorded == text
}

// ConfigText returns the configuration in recorded, the value of a field such as Model.NextConfig. If recorded is the
// path of a node instead of the text, ConfigText reads that node.
func ConfigText(ctx context.Context, c coord.Coordinator, recorded string) (string, error) {
	if !isConfigReference(recorded) {
		return recorded, nil
	}
	node, err := c.Get(ctx, recorded)
	if err != nil {
		return "", fmt.Errorf("read the next configuration: %w", err)
	}
	return string(node.Data), nil
}

func (m *Model) configFields() []*string {
	fields := []*string{&m.NextConfig}
	if m.Fallback != nil {
		fields = append(fields, &m.Fallback.Config)
	}
	if m.Source != nil {
		fields = append(fields, &m.Source.Config)
	}
	return fields
}

// configReferences returns the set of the paths of all configuration nodes that the record refers to.
func (r Record) configReferences() map[string]bool {
	paths := map[string]bool{}
	for _, m := range r.Models {
		for _, config := range m.configFields() {
			if isConfigReference(*config) {
				paths[*config] = true
			}
		}
	}
	return paths
}

// Encode serializes the record so that it fits into one request. It also returns the configuration nodes, by path, that
// the caller must create before it writes text. recordVersion is the current version of the record's node.
//
// A record that fits as it is gets no references, so that one request reads it.
func (r Record) Encode(recordVersion int64) (text []byte, nodes map[string][]byte, err error) {
	if text = r.Text(); len(text) <= maxRecordBytes {
		return text, nil, nil
	}

	r = r.clone()
	if nodes, err = r.externalizeConfigs(recordVersion); err != nil {
		return nil, nil, err
	}

	// If the record is still too large without its configurations, drop the oldest entries from the models' lists of
	// past loads and rollbacks (Model.Lineage) until it fits.
	for text = r.Text(); len(text) > maxRecordBytes; text = r.Text() {
		if !r.dropOldestLineageEntries() {
			return nil, nil, fmt.Errorf("the record of %d models is %w", len(r.Models), errTooLarge)
		}
	}
	return text, nodes, nil
}

// externalizeConfigs replaces each configuration in r by the path of a node that is to store it, and returns the texts
// by path. recordVersion is the current version of the node that stores r.
func (r Record) externalizeConfigs(recordVersion int64) (map[string][]byte, error) {
	nodes := map[string][]byte{}
	for name, m := range r.Models {
		for _, config := range m.configFields() {
			if *config == "" || isConfigReference(*config) {
				continue
			}

			// The model's manifest will have the configuration as a JSON string, and must fit into a request, too.
			quoted, _ := json.Marshal(*config) // any string can be encoded
			if len(quoted) > maxRecordBytes {
				return nil, fmt.Errorf("the configuration of %s is %w: as a JSON string, it has %d bytes instead of at most %d",
					Base(name), errTooLarge, len(quoted), maxRecordBytes)
			}

			reference := fmt.Sprintf("%s/%d-%s", configsPath, recordVersion, checksum(*config))
			nodes[reference] = []byte(*config)
			*config = reference
		}
		r.Models[name] = m
	}
	return nodes, nil
}

// dropOldestLineageEntries drops the oldest entry from the longest Model.Lineage in r, and from all others of the same
// length. It returns false if no model has more than one entry.
func (r Record) dropOldestLineageEntries() bool {
	longest := 0
	for _, m := range r.Models {
		longest = max(longest, len(m.Lineage))
	}
	if longest <= 1 {
		return false
	}

	for name, m := range r.Models {
		if len(m.Lineage) == longest {
			m.Lineage = m.Lineage[1:]
			r.Models[name] = m
		}
	}
	return true
}

// storeExternalizedConfigs creates the nodes for the configurations that do not fit into the Record. nodes has their
// texts by path, as Encode returns them.
func storeExternalizedConfigs(ctx context.Context, c coord.Coordinator, nodes map[string][]byte) error {
	if len(nodes) == 0 {
		return nil
	}
	if err := coord.CreateDirs(ctx, c, coord.Root, configsPath); err != nil {
		return err
	}
	// An earlier attempt that timed out may have created many of the nodes. Skip those, or this attempt could time out
	// too.
	existing, err := c.Children(ctx, configsPath)
	if err != nil {
		return err
	}
	for _, reference := range slices.Sorted(maps.Keys(nodes)) {
		if slices.Contains(existing, path.Base(reference)) {
			continue
		}
		_, err := c.Create(ctx, reference, nodes[reference], coord.Persistent)
		if err != nil && !errors.Is(err, coord.ErrExists) {
			return fmt.Errorf("store a configuration: %w", err)
		}
	}
	return nil
}

// configSweepPause is the minimum time between two calls of deleteUnreferencedConfigs.
const configSweepPause = time.Second

// runConfigGarbageCollection deletes the configuration nodes that completed or failed changes have left behind, until
// ctx is done.
func (rec *Reconciler) runConfigGarbageCollection(ctx context.Context, c coord.Coordinator) {
	wait.Each(ctx, c.Watch(ctx, configsPath), func() {
		watching, cancel := context.WithCancel(ctx)
		defer cancel()
		recordChanges := sync.OnceValue(func() <-chan struct{} { return c.Watch(watching, Path) })

		for ctx.Err() == nil {
			switch remain, err := deleteUnreferencedConfigs(ctx, c); {
			case err != nil:
				rec.Log.Debug("unused configurations were not deleted yet: " + err.Error())
			case remain:
				// The remaining configuration nodes are in use, so wait until the desired state changes before sweeping
				// again.
				wait.For(ctx, recordChanges())
			default:
				return
			}
			wait.Sleep(ctx, configSweepPause)
		}
	})
}

// deleteUnreferencedConfigs deletes the configuration nodes that the stored Record no longer refers to, and reports
// whether any configuration nodes remain.
func deleteUnreferencedConfigs(ctx context.Context, c coord.Coordinator) (remain bool, err error) {
	names, err := c.Children(ctx, configsPath)
	if err != nil || len(names) == 0 {
		return false, err
	}
	node, err := readRecordNode(ctx, c)
	if err != nil {
		return false, err
	}
	r, err := Parse(node.Data)
	if err != nil {
		return false, err
	}

	garbage := unreferencedConfigs(names, r, node.Version)
	for _, name := range garbage {
		if err := c.Delete(ctx, configsPath+"/"+name); err != nil {
			return false, err
		}
	}
	return len(garbage) < len(names), nil
}

// unreferencedConfigs returns the names of the configuration nodes that can be deleted: r does not refer to them, and
// no pending write can. current is the version of the record's node.
func unreferencedConfigs(names []string, r Record, current int64) (garbage []string) {
	referenced := r.configReferences()
	for _, name := range names {
		number, _, _ := strings.Cut(name, "-")
		replaces, err := strconv.ParseInt(number, 10, 64)

		// A configuration node's name begins with the version of the stored Record that its writer replaces. If that is
		// the current version, the write may still be in flight, so the node stays.
		if err == nil && replaces < current && !referenced[configsPath+"/"+name] {
			garbage = append(garbage, name)
		}
	}
	return garbage
}
